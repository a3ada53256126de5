"""The roles of Milvus: on which ports they listen, what they wait for, and how they register."""

import json
import os
import socket
import time
from dataclasses import dataclass
from pathlib import Path

import grpc

from . import STREAMS, VERSION, log, net, parts, woodpecker
from .config import Config
from .coordinators import ActiveCoordinator
from .etcd import Etcd
from .management import Management
from .objectstore import ChangeLog, ObjectStore
from .retry import retry
from .rpc import Methods
from .session import EMBEDDED, LEGACY_COORDINATORS, Session, streaming_nodes
from .upgrade import SCHEMA, Streaming
from .wal import Wal

# Pause between two tries of a standby coordinator to become the active one.
STANDBY_SECONDS = 0.2
QUEUE_ATTEMPTS = 10
# Woodpecker stores here that the object store supports conditional writes (zilliztech/woodpecker meta/constant.go). Newer patches read the
# old key, and write a new one below Milvus' own keys.
CONDITION_WRITE = ["woodpecker/conditionwrite"] + (["by-dev/woodpecker/conditionwrite"] if parts(VERSION) >= (2, 6, 18) else [])


@dataclass
class Process:
    """Everything that the roles of one process share."""

    config: Config
    etcd: Etcd
    server_id: int
    standalone: bool
    store: ObjectStore | None


class Role:
    """Its state is Initializing, then Healthy (coordinators are StandBy first), then Stopped."""

    name = ""
    section = ""
    state = "Initializing"
    server_id = 0

    def __init__(self, process: Process):
        self._process, self._config = process, process.config
        self.server_id = process.server_id
        self._servers: list = []
        self._sessions: list[Session] = []
        self._wal = Wal(process.config, process.etcd, process.standalone)

    def start(self) -> None:
        """Returns once the role is healthy."""
        self._register(self._listen(self.section), self.name)
        self._become("Healthy")

    def stop(self) -> None:
        self._become("Stopping")
        for session in self._sessions:
            session.stop()
        for server in self._servers:
            server.stop(grace=1).wait()
        self._become("Stopped")

    def is_healthy(self) -> bool:
        return self.state == "Healthy"

    def _listen(self, section: str, answer=None, strict: bool = False) -> str:
        """Listens on the role's gRPC port. Returns the address for other roles."""
        handler, tls = Methods(self.is_healthy, answer), net.internal_tls(self._config)
        server, port = net.serve(handler, self._config.number(f"{section}.port"), tls, strict)
        self._servers.append(server)
        return net.advertised(self._config, section, port)

    def _register(self, address: str, name: str, labels: dict | None = None) -> Session:
        session = Session(self._process.etcd, self._config, name, self.server_id, address, labels)
        session.register()
        self._sessions.append(session)
        return session

    def _become(self, state: str) -> None:
        self.state = state
        log.info(f"{self.name} is {state}")


class QueryNode(Role):
    name, section = "querynode", "queryNode"


class DataNode(Role):
    name, section = "datanode", "dataNode"


class IndexNode(Role):
    name, section = "indexnode", "indexNode"


class StreamingNode(Role):
    """Contains a query node, which registers like others, but with a label."""

    name, section = "streamingnode", "streamingNode"

    def start(self) -> None:
        queue = self._first_queue = self._wal.name()
        check_queue(self._config, queue)
        address = self._listen(self.section, self._answer)
        ActiveCoordinator(self._config, self._process.etcd).wait()
        if queue == "woodpecker":
            for key in CONDITION_WRITE:
                self._process.etcd.put({key: "true"}, versions={key: 0})
        self._register(address, self.name)
        if not self._process.standalone:
            self._register(self._listen("queryNode"), "querynode", {EMBEDDED: "1"})
        self._become("Healthy")

    def stop(self) -> None:
        """A replica's only streaming node waits until the coordinator's next check has assigned another one."""
        if self.is_healthy() and self._is_alone_in_replica():
            check, limit = (self._config.number(key) for key in ("queryCoord.checkNodeInReplicaInterval", "queryNode.gracefulStopTimeout"))
            time.sleep(min(check, limit))
            if check > limit:
                log.error("the graceful stop has timed out")
                os._exit(1)
        super().stop()

    def _is_alone_in_replica(self) -> bool:
        replicas = int(self._config.get("queryCoord.clusterLevelLoadReplicaNumber") or 1)
        try:
            ids = [node["ServerID"] for node in streaming_nodes(self._config, self._process.etcd)]
        except grpc.RpcError:
            return False
        return len(ids) > replicas and [self.server_id] in (ids[first::replicas] for first in range(replicas))

    def _answer(self, name: str, request: bytes, context) -> bytes:
        """See channels.py."""
        if self._wal.is_switching():
            context.abort(grpc.StatusCode.UNAVAILABLE, "the channel is switching to another log")
        queue = self._wal.name()
        if name == "Read" and json.loads(request)["replicas"] > 1 and queue != self._first_queue:
            context.abort(grpc.StatusCode.UNAVAILABLE, "STREAMING_CODE_WALNAME_MISMATCH")
        if name == "Append" and queue == "woodpecker" and self._process.store:
            self._process.store.client.bucket_exists(bucket_name=self._process.store.bucket)
        return b""


class Proxy(Role):
    name, section = "proxy", "proxy"

    def __init__(self, process: Process):
        super().__init__(process)
        self.management = Management(self._config, process.etcd)

    def start(self) -> None:
        # Imported here, because only this role and the coordinator need Milvus' messages.
        from .proxy_service import ProxyService

        service = ProxyService(self._config, self._process.etcd, self._process.standalone)
        tls, port = net.client_side_tls(self._config), self._config.number("proxy.port")
        self._servers.append(net.serve(Methods(self.is_healthy, service.answer), port, tls)[0])
        internal = self._config.number("proxy.internalPort")
        self._servers.append(net.serve(Methods(self.is_healthy), internal, net.internal_tls(self._config))[0])
        service.wait_for_coordinator()
        self._register(net.advertised(self._config, "proxy", internal), self.name)
        self._become("Healthy")


class MixCoord(Role):
    """Is on standby until there is no active coordinator. Then it becomes the active one, and continues with the same data."""

    name, section = "mixcoord", "rootCoord"

    def __init__(self, process: Process):
        super().__init__(process)
        self._backend, self._streaming = None, Streaming(process.config, process.etcd)

    def start(self) -> None:
        address = self._listen(self.section, self._answer, strict=True)
        session = self._register(address, self.name)
        self._become("StandBy")
        while not session.activate():
            if self.state != "StandBy":
                return
            time.sleep(STANDBY_SECONDS)
        self._become("Initializing")
        self._take_over(session)
        self._become("Healthy")

    def stop(self) -> None:
        super().stop()
        if self._backend:
            self._backend.close()

    def change_log(self, target: str) -> tuple[int, str]:
        """Status and body."""
        if not self.is_healthy():
            return 500, f"mixcoord is {self.state}"
        if target != "woodpecker":
            return 400, f"the stand-in can't change over to {target}"
        # The old log must still be readable.
        check_queue(self._config, self._wal.name())
        self._wal.switch(target)
        return 200, "OK"

    def _take_over(self, session: Session) -> None:
        from .backend import Backend
        from .users import Users

        self._wal.record()
        Users(self._config, self._process.etcd).create_root()
        store = self._process.store
        folder = Path(self._config.get("localStorage.path") or "/var/lib/milvus") / "standin"
        self._backend = Backend(folder, ChangeLog(store) if store else None, session.holds_active)
        self._backend = woodpecker.attach(self._backend, self._process, self._wal.name())

    def _answer(self, name: str, request: bytes, context) -> bytes:
        if self._backend is None or not self.is_healthy():
            context.abort(grpc.StatusCode.UNAVAILABLE, f"{self.name} is {self.state}")
        if STREAMS:
            self._streaming.refuse_before(name, SCHEMA, context)
        return self._backend.answer(name, request, context)


class OldCoordinators(MixCoord):
    """Three coordinators with separate elections. The root coordinator has the data. The index coordinator is invisible from outside."""

    name, section = "rootcoord", "rootCoord"

    def start(self) -> None:
        addresses = {"rootcoord": self._listen("rootCoord", self._answer, strict=True)}
        addresses |= {"datacoord": self._listen("dataCoord"), "querycoord": self._listen("queryCoord")}
        waiting = {name: self._register(addresses[name], name) for name in LEGACY_COORDINATORS}
        self._become("StandBy")
        while waiting and self.state in ("StandBy", "Healthy"):
            for name in [name for name, session in waiting.items() if session.activate()]:
                session = waiting.pop(name)
                if name == self.name:
                    self._take_over(session)
                    self._become("Healthy")
            time.sleep(STANDBY_SECONDS)


NODES = (QueryNode, DataNode, StreamingNode if STREAMS else IndexNode)
ROLES = {role.name: role for role in (MixCoord if STREAMS else OldCoordinators, *NODES, Proxy)}


def check_queue(config: Config, queue: str) -> None:
    """Raises Refused if an external queue can't be reached."""
    if queue not in ("pulsar", "kafka"):
        return
    address = config.get("pulsar.address") if queue == "pulsar" else config.get("kafka.brokerList")
    first = address.split("://")[-1].split(",")[0]
    host, _, port = first.rpartition(":") if ":" in first else (first, "", config.get("pulsar.port"))
    retry(f"connecting to {queue} at {host}:{port}", QUEUE_ATTEMPTS, lambda: socket.create_connection((host, int(port)), 3).close())
