ARG BASE
FROM ${BASE}
ARG DOCKER_PACKAGES
# libfaketime serves the stand-in for `date` below; the rest is on any server.
RUN apt-get update -qq && \
    DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends \
      openssh-server sudo iproute2 iptables procps libfaketime $DOCKER_PACKAGES && \
    rm -rf /var/lib/apt/lists/* /etc/ssh/ssh_host_*
# Besides root: a user who may become root without a password, and one who may not.
RUN useradd --create-home --shell /bin/bash admin && useradd --create-home --shell /bin/bash guest && \
    echo 'admin ALL=(ALL) NOPASSWD:ALL' >/etc/sudoers.d/admin && chmod 0440 /etc/sudoers.d/admin
COPY etc/daemon.json /etc/docker/daemon.json
COPY sbin/ /usr/local/sbin/
COPY bin/ /usr/local/bin/
ENTRYPOINT ["/usr/bin/tini", "-g", "--", "/usr/local/sbin/vm-init"]
