/**
 * Public images that the daemon's image is built from: the long-term release of Node, and Docker's CLI with its compose plugin. Debian 12's nft
 * would crash on any named set that a newer nft has loaded on the host, such as fail2ban's (kubernetes/kubernetes#136786).
 */
export const BASE_IMAGES = { NODE: "node:24-trixie-slim", DOCKER: "docker:28.5.1-cli" } as const;

/**
 * nft resets connections to a VM that has lost power, and sends clients of the virtual IP to the load balancer. ip, arping, ndisc6 and
 * ndptool manage that address. tini cleans up after child processes.
 */
const PACKAGES = "iproute2 iputils-arping libndp-tools ndisc6 nftables tini";

export const COPY_PROGRAM = "COPY milvus-onprem /usr/local/bin/milvus-onprem";

export const DOCKERFILE = `ARG NODE=${BASE_IMAGES.NODE}
ARG DOCKER=${BASE_IMAGES.DOCKER}
FROM \${DOCKER} AS docker
FROM \${NODE}
RUN apt-get update -qq && apt-get install -qq -y --no-install-recommends ${PACKAGES} && rm -rf /var/lib/apt/lists/*
COPY --from=docker /usr/local/bin/docker /usr/local/bin/docker
COPY --from=docker /usr/local/libexec/docker/cli-plugins/docker-compose /usr/local/libexec/docker/cli-plugins/docker-compose
${COPY_PROGRAM}
ENTRYPOINT ["/usr/bin/tini", "--", "node", "/usr/local/bin/milvus-onprem"]
`;
