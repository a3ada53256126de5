package main

import (
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/zilliztech/woodpecker/common/config"
	"github.com/zilliztech/woodpecker/common/objectstorage"
	"github.com/zilliztech/woodpecker/woodpecker"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"gopkg.in/yaml.v3"
)

// Milvus' defaults where they differ from Woodpecker's (v2.6.22, pkg/util/paramtable/service_param.go).
// The compaction size is `maxSize` in Milvus, and `maxBytes` here. All other keys have the same name in both.
const milvusDefaults = `
woodpecker:
  client:
    segmentAppend: { queueSize: 10000, maxRetries: 3 }
    segmentRollingPolicy: { maxSize: 256M, maxInterval: 10m }
    auditor: { maxInterval: 10s }
  logstore:
    segmentSyncPolicy:
      maxInterval: 200ms
      maxEntries: 10000
      maxBytes: 256M
      maxFlushRetries: 5
      retryInterval: 1000ms
      maxFlushSize: 2M
      maxFlushThreads: 32
    segmentCompactionPolicy: { maxBytes: 2M }
    segmentReadPolicy: { maxBatchSize: 16M }
`

// The parts of milvus.yaml that Milvus passes to Woodpecker (pkg/streaming/walimpls/impls/wp/builder.go).
type milvusYaml struct {
	Woodpecker *config.WoodpeckerConfig
	Minio      *config.MinioConfig
	Etcd       struct {
		Endpoints string
		Ssl       config.EtcdSslConfig
	}
}

type connection struct {
	config  *config.Configuration
	etcd    *clientv3.Client
	storage objectstorage.ObjectStorage
	client  woodpecker.Client
}

// connect starts an embedded Woodpecker with Milvus' defaults, the settings in `file`, and the YAML in `overrides`, in that order.
func connect(file, overrides string) connection {
	cfg := must(config.NewConfiguration())
	settings := milvusYaml{Woodpecker: &cfg.Woodpecker, Minio: &cfg.Minio}
	for _, text := range []string{milvusDefaults, string(must(os.ReadFile(file))), overrides} {
		check("parse the settings", yaml.Unmarshal([]byte(text), &settings))
	}
	cfg.Minio.RootPath = fmt.Sprintf("%s/wp", cfg.Minio.RootPath)
	cfg.Log.Level = "warn"
	ssl := settings.Etcd.Ssl
	tls := transport.TLSInfo{CertFile: ssl.TlsCert, KeyFile: ssl.TlsKey, TrustedCAFile: ssl.TlsCACert}
	etcd := must(clientv3.New(clientv3.Config{
		Endpoints:            strings.Split(settings.Etcd.Endpoints, ","),
		TLS:                  must(tls.ClientConfig()),
		DialKeepAliveTime:    3 * time.Second,
		DialKeepAliveTimeout: 2 * time.Second,
	}))
	storage := must(objectstorage.NewObjectStorage(ctx, cfg))
	return connection{cfg, etcd, storage, must(woodpecker.NewEmbedClient(ctx, cfg, etcd, storage, true))}
}
