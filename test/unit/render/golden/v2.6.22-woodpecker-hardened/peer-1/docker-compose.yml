name: milvus
x-hosts: &hosts
  - peer-1:198.18.0.11
  - peer-2:198.18.0.12
  - peer-3:198.18.0.13
  - peer-4:198.18.0.14
  - peer-5:198.18.0.15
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
      - --initial-cluster=peer-1=https://198.18.0.11:2380,peer-2=https://198.18.0.12:2380,peer-3=https://198.18.0.13:2380,peer-4=https://198.18.0.14:2380,peer-5=https://198.18.0.15:2380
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
    mem_limit: 1024m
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
      milvus-onprem.fingerprint: aa864bb60c3a1173
  minio:
    container_name: milvus-minio
    image: docker.io/pgsty/silo:RELEASE.2026-11-12T00-00-00Z
    command:
      - server
      - --certs-dir
      - /certs
      - --address
      - 198.18.0.11:9000
      - --console-address
      - 127.0.0.1:9001
      - https://peer-{1...3}:9000/drives/drive{1...4}
    environment:
      MINIO_CONFIG_ENV_FILE: /minio.env
    network_mode: host
    volumes:
      - /etc/milvus-onprem/rendered/minio.env:/minio.env:ro
      - /etc/milvus-onprem/tls/peer.crt:/certs/public.crt:ro
      - /etc/milvus-onprem/tls/peer.key:/certs/private.key:ro
      - /etc/milvus-onprem/tls/ca.crt:/certs/CAs/ca.crt:ro
      - type: bind
        source: /var/lib/milvus-onprem/minio/drive1
        target: /drives/drive1
        bind:
          create_host_path: false
      - type: bind
        source: /var/lib/milvus-onprem/minio/drive2
        target: /drives/drive2
        bind:
          create_host_path: false
      - type: bind
        source: /var/lib/milvus-onprem/minio/drive3
        target: /drives/drive3
        bind:
          create_host_path: false
      - type: bind
        source: /var/lib/milvus-onprem/minio/drive4
        target: /drives/drive4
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
        - curl
        - -fsS
        - --cacert
        - /certs/CAs/ca.crt
        - https://198.18.0.11:9000/minio/health/live
      interval: 10s
      timeout: 5s
      retries: 3
      start_period: 60s
    logging:
      driver: json-file
      options:
        max-size: 10m
        max-file: "3"
    extra_hosts: *hosts
    labels:
      milvus-onprem.fingerprint: 8b6e4c7ac088d719
  coord:
    container_name: milvus-coord
    image: milvusdb/milvus:v2.6.22
    command:
      - milvus
      - run
      - mixcoord
    environment:
      METRICS_PORT: "9091"
    network_mode: host
    volumes:
      - /etc/milvus-onprem/rendered/milvus.yaml:/milvus/configs/user.yaml:ro
      - /etc/milvus-onprem/milvus-tls:/etc/milvus-onprem/milvus-tls:ro
      - /etc/milvus-onprem/milvus-tls/ca.crt:/etc/ssl/certs/ca-certificates.crt:ro
      - /etc/milvus-onprem/milvus-tls/ca.crt:/etc/pki/tls/certs/ca-bundle.crt:ro
      - type: bind
        source: /var/lib/milvus-onprem/milvus/coord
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
    stop_grace_period: 5s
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
      milvus-onprem.fingerprint: 1eaf29094f79b809
  proxy:
    container_name: milvus-proxy
    image: milvusdb/milvus:v2.6.22
    command:
      - milvus
      - run
      - proxy
    environment:
      METRICS_PORT: "9092"
    network_mode: host
    volumes:
      - /etc/milvus-onprem/rendered/milvus.yaml:/milvus/configs/user.yaml:ro
      - /etc/milvus-onprem/milvus-tls:/etc/milvus-onprem/milvus-tls:ro
      - /etc/milvus-onprem/milvus-tls/ca.crt:/etc/ssl/certs/ca-certificates.crt:ro
      - /etc/milvus-onprem/milvus-tls/ca.crt:/etc/pki/tls/certs/ca-bundle.crt:ro
      - type: bind
        source: /var/lib/milvus-onprem/milvus/proxy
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
    stop_grace_period: 10s
    healthcheck:
      test:
        - CMD
        - curl
        - -fsS
        - http://127.0.0.1:9092/healthz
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
      milvus-onprem.fingerprint: 9cb9e8b69f42c651
  datanode:
    container_name: milvus-datanode
    image: milvusdb/milvus:v2.6.22
    command:
      - milvus
      - run
      - datanode
    environment:
      METRICS_PORT: "9094"
    network_mode: host
    volumes:
      - /etc/milvus-onprem/rendered/milvus.yaml:/milvus/configs/user.yaml:ro
      - /etc/milvus-onprem/milvus-tls:/etc/milvus-onprem/milvus-tls:ro
      - /etc/milvus-onprem/milvus-tls/ca.crt:/etc/ssl/certs/ca-certificates.crt:ro
      - /etc/milvus-onprem/milvus-tls/ca.crt:/etc/pki/tls/certs/ca-bundle.crt:ro
      - type: bind
        source: /var/lib/milvus-onprem/milvus/datanode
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
        - http://127.0.0.1:9094/healthz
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
      milvus-onprem.fingerprint: 457b5a6507dfbf04
  streamingnode:
    container_name: milvus-streamingnode
    image: milvusdb/milvus:v2.6.22
    command:
      - milvus
      - run
      - streamingnode
    environment:
      METRICS_PORT: "9095"
      QUERYNODE_PORT: "22223"
    network_mode: host
    volumes:
      - /etc/milvus-onprem/rendered/milvus.yaml:/milvus/configs/user.yaml:ro
      - /etc/milvus-onprem/milvus-tls:/etc/milvus-onprem/milvus-tls:ro
      - /etc/milvus-onprem/milvus-tls/ca.crt:/etc/ssl/certs/ca-certificates.crt:ro
      - /etc/milvus-onprem/milvus-tls/ca.crt:/etc/pki/tls/certs/ca-bundle.crt:ro
      - type: bind
        source: /var/lib/milvus-onprem/milvus/streamingnode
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
        - http://127.0.0.1:9095/healthz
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
      milvus-onprem.fingerprint: e32a09bd88afba50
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
    cpus: 0.5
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
      milvus-onprem.fingerprint: eb65ad97a4ea0746
