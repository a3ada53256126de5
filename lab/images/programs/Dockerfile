# Debian's programs, unpacked for other images to copy. Installing them in each image would repeat the download of apt's index.
ARG BASE
FROM ${BASE}
# Testing (forky) has the versions of Docker's own image.
RUN sed -E 's/ [a-z]+ main/ forky main/' /etc/apt/sources.list >/etc/apt/sources.list.d/forky.list && apt-get update -qq && \
    cd /tmp && apt-get download -qq --target-release trixie \
      docker-cli/forky docker-compose/forky docker-registry etcd-client etcd-server libnginx-mod-stream minio-client nginx && \
    for package in *.deb; do dpkg -x "$package" /unpacked; done && \
    rm -rf /tmp/*.deb /var/lib/apt/lists/*
