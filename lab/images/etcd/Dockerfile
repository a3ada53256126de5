ARG PROGRAMS
FROM ${PROGRAMS} AS programs
COPY . /context/
ARG ETCD_VERSION
# Debian's programs, unless prepare.sh has compiled others. Like the official image, this one has no shell.
RUN mkdir -p /image/usr/local/bin /image/var/lib/etcd && cd /image/usr/local/bin && \
    if [ -d /context/bin ]; then cp /context/bin/* .; else \
      cp /unpacked/usr/bin/etcd* . && cp --parents $(ldd * | grep -o '/[^ ]*' | sort -u) /image; fi && \
    ./etcd --version | grep -Fx "etcd Version: ${ETCD_VERSION#v}"
FROM scratch
COPY --from=programs /image/ /
ENV PATH=/usr/local/bin
# VMs of the lab share one disk: when it is busy, writes that wait for it outlast the sessions of Milvus on all VMs at once. A power cut
# is a killed container here, which loses nothing that was written, so waiting for the disk would prove nothing.
ENV ETCD_UNSAFE_NO_FSYNC=true
EXPOSE 2379 2380
CMD ["/usr/local/bin/etcd"]
