common:
  security:
    authorizationEnabled: true
    internaltlsEnabled: true
    tlsMode: 2
  session:
    ttl: 10
  storageType: remote
dataNode:
  ip: 198.18.0.14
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
internaltls:
  caPemPath: /etc/milvus-onprem/milvus-tls/ca.crt
  serverKeyPath: /etc/milvus-onprem/milvus-tls/milvus.key
  serverPemPath: /etc/milvus-onprem/milvus-tls/milvus.crt
  sni: milvus.internal
localStorage:
  path: /var/lib/milvus/data
log:
  level: info
  stdout: true
metastore:
  type: etcd
minio:
  accessKeyID: (sensitive)
  address: 127.0.0.1
  bucketName: milvus-bucket
  port: 9002
  rootPath: files
  secretAccessKey: (sensitive)
  ssl:
    tlsCACert: ""
  useSSL: true
mixCoord:
  enableActiveStandby: true
mq:
  type: woodpecker
proxy:
  http:
    port: 19533
  internalPort: 19529
  ip: 198.18.0.14
  port: 19530
queryCoord:
  checkChannelInterval: 250
  checkNodeInReplicaInterval: 1
  checkSegmentInterval: 250
  distPullInterval: 250
queryNode:
  gracefulStopTimeout: 25
  ip: 198.18.0.14
  port: 21123
rootCoord:
  ip: 198.18.0.14
  port: 22125
streamingNode:
  ip: 198.18.0.14
  port: 22222
tls:
  caPemPath: /etc/milvus-onprem/milvus-tls/ca.crt
  serverKeyPath: /etc/milvus-onprem/milvus-tls/milvus.key
  serverPemPath: /etc/milvus-onprem/milvus-tls/milvus.crt
woodpecker:
  client:
    segmentRollingPolicy:
      maxBlocks: 100
  logstore:
    fencePolicy:
      conditionWrite: enable
  storage:
    type: minio
