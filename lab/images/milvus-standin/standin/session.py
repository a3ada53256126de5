"""A role's registration in etcd (internal/util/sessionutil/session_util.go)."""

import json
import os
import socket
import threading
import time

import grpc

from . import VERSION, log, parts
from .config import Config
from .etcd import Etcd
from .retry import Refused, describe

# Coordinators before 2.6. Since 2.6.8, the active mixcoord also has their keys, so that none of them becomes active, too.
LEGACY_COORDINATORS = ["querycoord", "datacoord", "rootcoord"]
EMBEDDED = "STREAMING-EMBEDDED"


def sessions_root(config: Config) -> str:
    return f"{config.get('etcd.rootPath')}/{config.get('etcd.metaSubPath')}/session/"


def streaming_nodes(config: Config, etcd: Etcd) -> list[dict]:
    """Their sessions, oldest first."""
    found = etcd.under(f"{sessions_root(config)}streamingnode-")
    return sorted((json.loads(value) for value in found.values()), key=lambda session: session["ServerID"])


def new_server_id(etcd: Etcd, root: str) -> int:
    """The next number of the cluster's counter."""
    key = f"{root}id"
    while True:
        known = etcd.get(key)
        number, version = (int(known.value), known.version) if known else (1, 0)
        if etcd.put({key: str(number + 1)}, versions={key: version}):
            return number


class Session:
    """Has a lease from register() to stop(). If the lease ends before that, the process ends with code 1."""

    def __init__(self, etcd: Etcd, config: Config, role: str, server_id: int, address: str, labels: dict | None = None):
        self._etcd, self._root, self._role = etcd, sessions_root(config), role
        self._ttl = config.number("common.session.ttl")
        self._value = {"ServerID": server_id, "ServerName": role, "Address": address, "Version": VERSION}
        self._value |= {"HostName": socket.gethostname()} | ({"ServerLabels": labels} if labels else {})
        self._key = f"{self._root}{role}-{server_id}"
        self._stopped = threading.Event()
        self.lease = 0

    def register(self) -> None:
        self.lease = self._etcd.grant(self._ttl)
        self._value["LeaseID"] = self.lease
        if not self._etcd.put({self._key: json.dumps(self._value)}, self.lease, {self._key: 0}):
            raise Refused(f"{self._key} is there already")
        log.info(f"put session key into etcd, service registered successfully: {self._key}")
        threading.Thread(target=self._keep_alive, daemon=True).start()

    def activate(self) -> bool:
        """Becomes the active coordinator if there is none. Raises Refused if a newer Milvus has used this etcd."""
        if self._role in LEGACY_COORDINATORS:
            return self._activate_legacy()
        if any(self._etcd.under(f"{self._root}{role}") for role in LEGACY_COORDINATORS):
            return False
        version_key, active_key = f"{self._root}version", f"{self._root}{self._role}"
        written = self._etcd.get(version_key)
        if written and parts(VERSION)[:2] < parts(written.value.decode())[:2]:
            raise Refused(f"session version check failure: current version({VERSION}), session version({written.value.decode()})")
        names = [self._role, *LEGACY_COORDINATORS]
        places = {f"{self._root}{name}": json.dumps(self._value | {"ServerName": name}) for name in names}
        free = dict.fromkeys(places, 0) | {version_key: written.version if written else 0}
        if not self._etcd.put(places, self.lease, free):
            return False
        self._etcd.put({version_key: VERSION})
        log.info(f"register ACTIVE {self._role}: {active_key}")
        return True

    def _activate_legacy(self) -> bool:
        """For one of the three coordinators. Milvus 2.5 would start with metadata of 2.6 and damage it; the stand-in refuses."""
        written = self._etcd.get(f"{self._root}version")
        if written:
            raise Refused(f"Milvus {written.value.decode()} has changed the metadata: {VERSION} must not start on it")
        key = f"{self._root}{self._role}"
        return self._etcd.put({key: json.dumps(self._value)}, self.lease, {key: 0})

    def holds_active(self) -> bool:
        found = self._etcd.get(f"{self._root}{self._role}")
        return found is not None and found.lease == self.lease

    def stop(self) -> None:
        if self._stopped.is_set() or not self.lease:
            return
        self._stopped.set()
        try:
            self._etcd.revoke(self.lease)
        except grpc.RpcError as problem:
            log.warn(f"failed to revoke the lease of {self._key}: {describe(problem)}")

    def _keep_alive(self) -> None:
        ends = time.monotonic() + self._ttl
        while not self._stopped.wait(self._ttl / 5):
            try:
                left = self._etcd.keep_alive(self.lease)
            except (grpc.RpcError, StopIteration) as problem:
                log.warn(f"failed to keep alive {self._key}: {describe(problem)}")
                left = None
            if left:
                ends = time.monotonic() + self._ttl
            elif not self._stopped.is_set() and (left == 0 or time.monotonic() > ends):
                log.error(f"the session is expired without activing closing: {self._key}")
                os._exit(1)
