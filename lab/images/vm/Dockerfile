ARG BASE
FROM ${BASE}
RUN apt-get update -qq && \
    DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends docker.io nftables \
      $(grep -q ^12 /etc/debian_version || echo docker-cli) && \
    rm -rf /var/lib/apt/lists/*
