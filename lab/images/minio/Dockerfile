ARG BASE
ARG PROGRAMS
FROM ${PROGRAMS} AS programs
FROM ${BASE}
COPY --from=programs /unpacked/usr/bin/minio-client /usr/bin/mc
COPY bin/ /usr/bin/
COPY entrypoint.sh /usr/bin/docker-entrypoint.sh
RUN chmod 0755 /usr/bin/docker-entrypoint.sh
EXPOSE 9000
# As the official image does.
VOLUME /data
ENTRYPOINT ["/usr/bin/docker-entrypoint.sh"]
CMD ["minio"]
