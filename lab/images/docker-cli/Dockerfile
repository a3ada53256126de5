ARG BASE
ARG PROGRAMS
FROM ${PROGRAMS} AS programs
FROM ${BASE}
COPY --from=programs /unpacked/usr/bin/docker /usr/local/bin/
COPY --from=programs /unpacked/usr/libexec/docker/cli-plugins/ /usr/local/libexec/docker/cli-plugins/
