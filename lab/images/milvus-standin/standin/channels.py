"""Shards, channels and their streaming nodes, as observed with Milvus 2.6.22. The data stays in the coordinator."""

import json
import threading
import time
import zlib

import grpc
from pymilvus.grpc_gen import milvus_pb2

from .config import Config
from .etcd import Etcd
from .net import internal_channel
from .rpc import SERVICE
from .session import streaming_nodes
from .upgrade import WRITES

READS = {"Query", "Search", "HybridSearch"}
RETRY_SECONDS = 15


class Channels:
    """For a proxy. A write needs the streaming node of its shard, and a read those of all shards."""

    def __init__(self, config: Config, etcd: Etcd):
        self._config, self._etcd = config, etcd
        self._lock, self._connections = threading.Lock(), {}

    def note(self, name: str, raw: bytes, database: str) -> None:
        """Remembers the shards and replicas of a collection."""
        if name == "CreateCollection":
            request = milvus_pb2.CreateCollectionRequest.FromString(raw)
            self._etcd.put({self._key(database, request, "shards"): str(max(1, request.shards_num))})
        if name == "LoadCollection":
            request = milvus_pb2.LoadCollectionRequest.FromString(raw)
            replicas = request.replica_number or self._config.get("queryCoord.clusterLevelLoadReplicaNumber") or 1
            self._etcd.put({self._key(database, request, "replicas"): str(replicas)})

    def visit(self, name: str, raw: bytes, database: str, seconds: float | None) -> None:
        """Raises grpc.RpcError unless the streaming nodes that this call needs respond."""
        if name not in WRITES | READS:
            return
        request = getattr(milvus_pb2, f"{name}Request").FromString(raw)
        shards, replicas = (self._number(database, request, what) for what in ("shards", "replicas"))
        needed = range(shards) if name in READS else [zlib.crc32(primary_key(request)) % shards]
        deadline = time.monotonic() + min(seconds or RETRY_SECONDS, RETRY_SECONDS)
        while True:
            try:
                return self._ask("Read" if name in READS else "Append", needed, replicas, deadline)
            except grpc.RpcError:
                if time.monotonic() > deadline:
                    raise
            time.sleep(0.2)

    def _ask(self, method: str, shards, replicas: int, deadline: float) -> None:
        nodes = [node["Address"] for node in streaming_nodes(self._config, self._etcd)]
        # Without a session there is no node to ask, and the coordinator serves the call alone.
        for address in {nodes[shard % len(nodes)] for shard in shards} if nodes else ():
            call = self._to(address).unary_unary(f"{SERVICE}{method}")
            call(json.dumps({"replicas": replicas}).encode(), timeout=max(0.1, min(3, deadline - time.monotonic())))

    def _to(self, address: str) -> grpc.Channel:
        with self._lock:
            if address not in self._connections:
                self._connections[address] = internal_channel(self._config, address)
            return self._connections[address]

    def _number(self, database: str, request, what: str) -> int:
        found = self._etcd.get(self._key(database, request, what))
        return int(found.value) if found else 1

    def _key(self, database: str, request, what: str) -> str:
        name = f"{request.db_name or database or 'default'}/{request.collection_name}"
        return f"{self._config.get('etcd.rootPath')}/standin/collections/{name}/{what}"


def primary_key(request) -> bytes:
    """Of the first row, if it is the first field."""
    return b"".join(field.scalars.SerializeToString() for field in getattr(request, "fields_data", [])[:1])
