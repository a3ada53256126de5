common:
  security:
    authorizationEnabled: true
    tlsMode: 1
  session:
    ttl: 10
  storageType: remote
dataNode:
  ip: 198.18.0.11
  port: 21124
etcd:
  endpoints: 127.0.0.1:2382
  rootPath: by-dev
  ssl:
    enabled: true
    tlsCACert: /etc/milvus-onprem/milvus-tls/ca.crt
    tlsCert: /etc/milvus-onprem/milvus-tls/milvus.crt
    tlsKey: /etc/milvus-onprem/milvus-tls/milvus.key
grpc:
  client:
    keepAliveTimeout: 3000
    maxBackoff: 0.4
    maxMaxAttempts: 8
localStorage:
  path: /var/lib/milvus/data
log:
  level: info
  stdout: true
metastore:
  type: etcd
minio:
  accessKeyID: (sensitive)
  address: s3.example
  bucketName: vectors
  cloudProvider: aws
  port: 9000
  region: eu-central-1
  rootPath: milvus/prod
  secretAccessKey: (sensitive)
  ssl:
    tlsCACert: ""
  useSSL: true
  useVirtualHost: false
mq:
  type: woodpecker
proxy:
  http:
    port: 19533
  internalPort: 19529
  ip: 198.18.0.11
  port: 19530
queryCoord:
  checkChannelInterval: 250
  checkSegmentInterval: 250
  distPullInterval: 250
queryNode:
  gracefulStopTimeout: 1
  ip: 198.18.0.11
  port: 21123
rootCoord:
  ip: 198.18.0.11
  port: 22125
streamingNode:
  ip: 198.18.0.11
  port: 22222
tls:
  caPemPath: /etc/milvus-onprem/milvus-tls/ca.crt
  serverKeyPath: /etc/milvus-onprem/milvus-tls/milvus.key
  serverPemPath: /etc/milvus-onprem/milvus-tls/milvus.crt
woodpecker:
  client:
    segmentRollingPolicy:
      maxBlocks: 100
  storage:
    type: minio
