package main

import (
	"crypto/rand"
	"log"
	"time"

	"github.com/zilliztech/woodpecker/common/werr"
	wp "github.com/zilliztech/woodpecker/woodpecker/log"
)

// About one row with 256 dimensions.
const payloadBytes = 1024

func create(c connection, name string) {
	if !must(c.client.LogExists(ctx, name)) {
		check("create log "+name, c.client.CreateLog(ctx, name))
	}
}

// appendTo takes over a log, and appends to it. Like Milvus, it first appends a barrier, and recovers by reading up to that.
func appendTo(c connection, name string) {
	start := time.Now()
	create(c, name)
	handle := must(c.client.OpenLog(ctx, name))
	writer := must(handle.OpenLogWriter(ctx))
	barrier := write(writer, name)
	emit("opened", name, fields{"ms": msSince(start)})
	if *verify {
		readUpTo(handle, barrier)
	}
	emit("recovered", name, fields{})
	for n := 0; *count == 0 || n < *count; n++ {
		write(writer, name)
	}
}

// write appends a message, and returns its unique key. Like Milvus, it retries with backoff, unless the writer is fenced
// (internal/streamingnode/server/wal/adaptor/wal_adaptor.go). Milvus would then reassign the channel; this program fails.
func write(writer wp.LogWriter, name string) string {
	start, key := time.Now(), rand.Text()
	message := &wp.WriteMessage{Payload: make([]byte, payloadBytes), Properties: map[string]string{"key": key}}
	must(rand.Read(message.Payload))
	for backoff := 10 * time.Millisecond; ; backoff = min(backoff*3/2, 5*time.Second) {
		result := writer.Write(ctx, message)
		if result.Err == nil {
			emit("acknowledged", name, entry(result.LogMessageId, key, fields{"ms": msSince(start)}))
			return key
		}
		if werr.ErrLogWriterLockLost.Is(result.Err) {
			check("append to "+name, result.Err)
		}
		log.Printf("retrying an append to %s: %v", name, result.Err)
		time.Sleep(backoff)
	}
}

func readUpTo(handle wp.LogHandle, barrier string) {
	first := wp.EarliestLogMessageID()
	reader := must(handle.OpenLogReader(ctx, &first, "verify"))
	for key := ""; key != barrier; {
		message := must(reader.ReadNext(ctx))
		key = message.Properties["key"]
		emit("read", handle.GetName(), entry(message.Id, key, fields{}))
	}
	check("close the reader", reader.Close(ctx))
}

func entry(id *wp.LogMessageId, key string, values fields) fields {
	values["segment"], values["entry"], values["key"] = id.SegmentId, id.EntryId, key
	return values
}
