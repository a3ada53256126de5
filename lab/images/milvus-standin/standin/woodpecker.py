"""Woodpecker's keys and objects for one log, without entries, and its hang on a segment that is already finished in the object store."""

import io
import time

import grpc

from . import VERSION, log, parts

LEGACY_PREFIX = "woodpecker"
PREFIX = "by-dev/woodpecker" if parts(VERSION) >= (2, 6, 18) else LEGACY_PREFIX
LOG_NAME, LOG_ID = "by-dev-rootcoord-dml_0", 1
# LogMeta with only its first field, logId (zilliztech/woodpecker proto/meta.proto).
LOG_META = f"\x08{chr(LOG_ID)}"
NEED_LOG = {"CreateCollection", "DropCollection", "Insert", "Upsert", "Delete", "Flush", "Query", "Search", "HybridSearch"}
# Milvus blocks until the client's deadline. This limit keeps threads free for health checks.
BLOCK_SECONDS = 5


def attach(backend, process, queue: str):
    """Opens the log. Returns the backend, or one that blocks if the log can't be written."""
    if queue != "woodpecker" or process.store is None or open_segment(process):
        return backend
    return Blocked(backend)


def open_segment(process) -> bool:
    """Like a new writer: finishes the last segment in etcd, and begins the next. False if that one has a footer already."""
    etcd, store = process.etcd, process.store
    key = f"{LEGACY_PREFIX}/logs/{LOG_NAME}"
    if etcd.get(key) is None:
        key = f"{PREFIX}/logs/{LOG_NAME}"
    number = max((int(k.rsplit("/", 1)[1]) for k in etcd.under(f"{key}/segments/")), default=-1) + 1
    folder = f"{process.config.get('minio.rootPath')}/wp/{LOG_ID}"
    if number > 0:
        put(store, f"{folder}/{number - 1}/footer.blk")
    etcd.put({key: LOG_META, f"{key}/segments/{number}": ""})
    if any(store.client.list_objects(bucket_name=store.bucket, prefix=f"{folder}/{number}/footer.blk")):
        log.warn(f"segment {number} of log {LOG_ID} is already finished: reads and writes block")
        return False
    put(store, f"{folder}/{number}/0.blk")
    return True


def put(store, name: str) -> None:
    content = b"stand-in"
    store.client.put_object(bucket_name=store.bucket, object_name=name, data=io.BytesIO(content), length=len(content))


class Blocked:
    """A backend whose reads and writes time out, while its role stays healthy."""

    def __init__(self, backend):
        self._backend = backend

    def answer(self, name: str, request: bytes, context) -> bytes:
        if name in NEED_LOG:
            time.sleep(BLOCK_SECONDS)
            context.abort(grpc.StatusCode.DEADLINE_EXCEEDED, "context deadline exceeded")
        return self._backend.answer(name, request, context)

    def close(self) -> None:
        self._backend.close()
