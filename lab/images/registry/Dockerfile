ARG BASE
ARG PROGRAMS
FROM ${PROGRAMS} AS programs
FROM ${BASE}
COPY --from=programs /unpacked/usr/bin/docker-registry /usr/bin/
COPY config.yml /config.yml
ENTRYPOINT ["docker-registry", "serve", "/config.yml"]
