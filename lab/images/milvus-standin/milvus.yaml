# Defaults of Milvus' images (configs/milvus.yaml) that the stand-in reads.
etcd:
  endpoints: localhost:2379
  rootPath: by-dev
  metaSubPath: meta
  ssl:
    enabled: false
    tlsCert: /path/to/etcd-client.pem
    tlsKey: /path/to/etcd-client-key.pem
    tlsCACert: /path/to/ca.pem
  use:
    embed: false
  auth:
    enabled: false
localStorage:
  path: /var/lib/milvus/data/
minio:
  address: localhost
  port: 9000
  accessKeyID: minioadmin
  secretAccessKey: minioadmin
  useSSL: false
  ssl:
    tlsCACert: /path/to/public.crt
  bucketName: a-bucket
  rootPath: files
  useIAM: false
  useVirtualHost: false
mq:
  type: default
woodpecker:
  storage:
    type: minio
    forceLocalStorage: false
pulsar:
  address: localhost
  port: 6650
kafka:
  brokerList: ""
rootCoord:
  port: 22125
proxy:
  port: 19530
  internalPort: 19529
  minPasswordLength: 6
  maxPasswordLength: 72
  http:
    enabled: true
    port: ""
queryNode:
  port: 21123
  gracefulStopTimeout: 1800
dataNode:
  port: 21124
indexNode:
  port: 21121
queryCoord:
  port: 19531
  checkNodeInReplicaInterval: 60
dataCoord:
  port: 13333
streamingNode:
  port: 22222
tls:
  serverPemPath: configs/cert/server.pem
  serverKeyPath: configs/cert/server.key
  caPemPath: configs/cert/ca.pem
internaltls:
  serverPemPath: configs/cert/server.pem
  serverKeyPath: configs/cert/server.key
  caPemPath: configs/cert/ca.pem
  sni: localhost
common:
  storageType: remote
  security:
    authorizationEnabled: false
    defaultRootPassword: Milvus
    tlsMode: 0
    internaltlsEnabled: false
  session:
    ttl: 15
