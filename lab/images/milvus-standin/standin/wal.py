"""Which log the cluster uses, and the switch to another one (internal/coordinator/wal_callbacks.go, streamingnode/server/wal/adaptor/opener.go)."""

import threading

from . import VERSION, parts
from .config import Config
from .etcd import Etcd
from .refusals import resolved_queue

# Since this version, the type of the log is stored in etcd.
NOTES_LOG = parts(VERSION) >= (2, 6, 14)
# common.WALName
NAMES = {"rocksmq": 1, "pulsar": 2, "kafka": 3, "woodpecker": 4}
CHANNELS = 16
# Observed: the type in etcd changes at once, and writes work again after this time.
SWITCH_SECONDS = 7


class Wal:
    def __init__(self, config: Config, etcd: Etcd, standalone: bool):
        self._etcd, self._configured = etcd, resolved_queue(config, standalone)
        root = config.get("etcd.rootPath")
        self._key = f"{root}/config/mq.type"
        self._checkpoints = [f"{root}/meta/streamingnode-meta/wal/dml_{i}/consume-checkpoint" for i in range(CHANNELS)]

    def name(self) -> str:
        """The type in etcd overrides the configuration."""
        noted = self._etcd.get(self._key) if NOTES_LOG else None
        return noted.value.decode() if noted else self._configured

    def record(self) -> None:
        """For a coordinator that becomes active. It also completes its predecessor's switch."""
        if NOTES_LOG:
            self._etcd.put({self._key: self._configured}, versions={self._key: 0})
            self._etcd.put(dict.fromkeys(self._checkpoints, checkpoint(self.name())))

    def switch(self, target: str) -> None:
        self._etcd.put({self._key: target})
        threading.Timer(SWITCH_SECONDS, self.record).start()

    def is_switching(self) -> bool:
        found = self._etcd.get(self._checkpoints[0])
        return found is not None and found.value.decode() != checkpoint(self.name())


def checkpoint(name: str) -> str:
    """A WALCheckpoint with only message_id.WAL_name."""
    return f"\x0a\x02\x10{chr(NAMES[name])}"
