name: milvus
x-hosts: &hosts
  - peer-1:198.18.0.11
services:
  etcd:
    container_name: milvus-etcd
    image: quay.io/coreos/etcd:v3.5.36
    command:
      - /usr/local/bin/etcd
      - --name=peer-1
      - --data-dir=/etcd
      - --listen-peer-urls=https://198.18.0.11:2380
      - --listen-client-urls=https://198.18.0.11:2379,https://127.0.0.1:2379
      - --advertise-client-urls=https://198.18.0.11:2379
      - --listen-metrics-urls=http://127.0.0.1:2381
      - --heartbeat-interval=250
      - --election-timeout=1250
      - --cert-file=/etc/milvus-onprem/tls/peer.crt
      - --key-file=/etc/milvus-onprem/tls/peer.key
      - --client-cert-auth
      - --trusted-ca-file=/etc/milvus-onprem/tls/ca.crt
      - --client-crl-file=/etc/milvus-onprem/tls/revoked.crl
      - --peer-cert-file=/etc/milvus-onprem/tls/peer.crt
      - --peer-key-file=/etc/milvus-onprem/tls/peer.key
      - --peer-client-cert-auth
      - --peer-trusted-ca-file=/etc/milvus-onprem/tls/ca.crt
      - --peer-crl-file=/etc/milvus-onprem/tls/revoked.crl
      - --peer-cert-allowed-hostname=etcd_member.internal
      - --client-cert-allowed-hostname=etcd_member.internal,milvus.internal
      - --enable-grpc-gateway=false
      - --auto-compaction-mode=revision
      - --auto-compaction-retention=1000
      - --quota-backend-bytes=4294967296
      - --snapshot-count=50000
      - --initial-advertise-peer-urls=https://198.18.0.11:2380
      - --initial-cluster=peer-1=https://198.18.0.11:2380
      - --initial-cluster-token=vectors
      - --initial-cluster-state=new
    environment:
      ETCDCTL_ENDPOINTS: https://127.0.0.1:2379
      ETCDCTL_CACERT: /etc/milvus-onprem/tls/ca.crt
      ETCDCTL_CERT: /etc/milvus-onprem/tls/peer.crt
      ETCDCTL_KEY: /etc/milvus-onprem/tls/peer.key
    network_mode: host
    volumes:
      - /etc/milvus-onprem/tls:/etc/milvus-onprem/tls:ro
      - type: bind
        source: /var/lib/milvus-onprem/etcd
        target: /etcd
        bind:
          create_host_path: false
    tmpfs:
      - /tmp
    read_only: true
    cap_drop:
      - ALL
    security_opt:
      - no-new-privileges:true
    restart: always
    stop_grace_period: 10s
    healthcheck:
      test:
        - CMD
        - /usr/local/bin/etcdctl
        - endpoint
        - health
      interval: 10s
      timeout: 5s
      retries: 3
      start_period: 30s
    logging:
      driver: json-file
      options:
        max-size: 10m
        max-file: "3"
    extra_hosts: *hosts
    labels:
      milvus-onprem.fingerprint: 8a9d5eb71541ed0c
  standalone:
    container_name: milvus-standalone
    image: milvusdb/milvus:v2.6.22
    command:
      - milvus
      - run
      - standalone
    environment:
      METRICS_PORT: "9091"
    network_mode: host
    volumes:
      - /etc/milvus-onprem/rendered/milvus.yaml:/milvus/configs/user.yaml:ro
      - /etc/milvus-onprem/milvus-tls:/etc/milvus-onprem/milvus-tls:ro
      - /etc/milvus-onprem/rendered/storage-ca.crt:/etc/ssl/certs/ca-certificates.crt:ro
      - /etc/milvus-onprem/rendered/storage-ca.crt:/etc/pki/tls/certs/ca-bundle.crt:ro
      - type: bind
        source: /var/lib/milvus-onprem/milvus/standalone
        target: /var/lib/milvus
        bind:
          create_host_path: false
    tmpfs:
      - /tmp
      - /run
    read_only: true
    cap_drop:
      - ALL
    security_opt:
      - no-new-privileges:true
    restart: always
    stop_grace_period: 30s
    healthcheck:
      test:
        - CMD
        - curl
        - -fsS
        - http://127.0.0.1:9091/healthz
      interval: 10s
      timeout: 5s
      retries: 3
      start_period: 90s
    logging:
      driver: json-file
      options:
        max-size: 10m
        max-file: "3"
    extra_hosts: *hosts
    labels:
      milvus-onprem.fingerprint: b0e90b9a75c81ea9
  nginx:
    container_name: milvus-nginx
    image: nginx:1.28.0
    network_mode: host
    volumes:
      - /etc/milvus-onprem/rendered/nginx.conf:/etc/nginx/nginx.conf:ro
      - /etc/milvus-onprem/tls:/etc/milvus-onprem/tls:ro
    tmpfs:
      - /run/nginx
      - /tmp
    read_only: true
    cap_drop:
      - ALL
    cap_add:
      - CHOWN
      - SETGID
      - SETUID
    security_opt:
      - no-new-privileges:true
    restart: always
    stop_grace_period: 5s
    healthcheck:
      test:
        - CMD
        - curl
        - -fsS
        - --unix-socket
        - /run/nginx/status.sock
        - http://localhost/status
      interval: 10s
      timeout: 5s
      retries: 3
      start_period: 10s
    logging:
      driver: json-file
      options:
        max-size: 10m
        max-file: "3"
    extra_hosts: *hosts
    labels:
      milvus-onprem.fingerprint: f093f7a8f86c17c1
