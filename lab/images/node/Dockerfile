ARG BASE
FROM ${BASE}
COPY node/ /opt/node/
RUN if [ -e /opt/node/bin/node ]; then ln -s /opt/node/bin/node /usr/local/bin/node; else \
      sed -E 's/ [a-z]+ main/ forky main/' /etc/apt/sources.list >/etc/apt/sources.list.d/forky.list && apt-get update -qq && \
      DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends nodejs && \
      rm -rf /var/lib/apt/lists/*; fi && \
    node --version
