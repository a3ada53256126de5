package main

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/zilliztech/woodpecker/common/objectstorage"
	"github.com/zilliztech/woodpecker/meta"
	"github.com/zilliztech/woodpecker/proto"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// etcd's default for --max-txn-ops.
const maxTxnOps = 128

// usage reports what each segment of a log takes in etcd and in the object store.
func usage(c connection, name string) {
	handle := must(c.client.OpenLog(ctx, name))
	for number, segment := range must(handle.GetSegments(ctx)) {
		stored := must(c.etcd.Get(ctx, segmentKey(name, number))).Kvs[0]
		prefix := fmt.Sprintf("%s/%d/%d/", c.config.Minio.RootPath, handle.GetId(), number)
		objects := 0
		countObject := func(*objectstorage.ChunkObjectInfo) bool { objects++; return true }
		check("list "+prefix, c.storage.WalkWithObjects(ctx, c.config.Minio.BucketName, prefix, true, countObject, "", ""))
		emit("segment", name, fields{
			"segment":     number,
			"isCompacted": segment.Metadata.State == proto.SegmentState_Sealed,
			"etcdBytes":   len(stored.Key) + len(stored.Value),
			"objects":     objects,
		})
	}
}

// list times the query for all segments of a log that has `-count` of them. They are copies of the metadata of this log's first
// segment, under another name, and are deleted afterwards.
func list(c connection, name string) {
	provider, scratch := c.client.GetMetadataProvider(), name+"-copies"
	segment := must(provider.GetSegmentMetadata(ctx, name, 0)).Metadata
	var puts []clientv3.Op
	for segment.SegNo = 0; segment.SegNo < int64(*count); segment.SegNo++ {
		puts = append(puts, clientv3.OpPut(segmentKey(scratch, segment.SegNo), string(must(segment.MarshalVT()))))
	}
	for batch := range slices.Chunk(puts, maxTxnOps) {
		must(c.etcd.Txn(ctx).Then(batch...).Commit())
	}
	for range 9 {
		start := time.Now()
		segments := must(provider.GetAllSegmentMetadata(ctx, scratch))
		emit("listed", name, fields{"segments": len(segments), "ms": msSince(start)})
	}
	must(c.etcd.Delete(ctx, meta.BuildSegmentInstanceKey(scratch, ""), clientv3.WithPrefix()))
}

func segmentKey(name string, number int64) string {
	return meta.BuildSegmentInstanceKey(name, strconv.FormatInt(number, 10))
}
