"""Checks the object store, and keeps the active coordinator's log of changes there."""

import io
import os
from concurrent.futures import ThreadPoolExecutor

import urllib3
from minio import Minio
from minio.deleteobjects import DeleteObject

from . import log
from .config import Config
from .retry import retry

# CheckBucketRetryAttempts of Milvus (internal/storage/types.go, pkg/objectstorage).
ATTEMPTS = 20
# The daemons write a row here every few seconds, and keep it for an hour (lib/milvus/probe.ts).
PROBE_DATABASE = "milvus_onprem_probe"
PROBE_ROWS = 20
CONNECTIONS = 8
SYSTEM_TRUST = "/etc/ssl/certs/ca-certificates.crt"


class ObjectStore:
    def __init__(self, config: Config):
        address = config.get("minio.address")
        self.endpoint = address if ":" in address else f"{address}:{config.get('minio.port')}"
        self.bucket = config.get("minio.bucketName")
        self.prefix = f"{config.get('minio.rootPath')}/standin/"
        self.client = Minio(
            endpoint=self.endpoint,
            access_key=config.get("minio.accessKeyID"),
            secret_key=config.get("minio.secretAccessKey"),
            secure=config.flag("minio.useSSL"),
            region=config.get("minio.region") or "us-east-1",
            http_client=pool(config),
        )
        if config.flag("minio.useVirtualHost"):
            self.client.enable_virtual_style_endpoint()

    def check(self) -> None:
        """Raises Refused if the bucket can't be reached, accessed or created."""
        retry(f"checking bucket {self.bucket} of {self.endpoint}", ATTEMPTS, self._check_once)

    def _check_once(self) -> None:
        if not self.client.bucket_exists(bucket_name=self.bucket):
            log.info(f"blob bucket {self.bucket} not exist, create bucket")
            self.client.make_bucket(bucket_name=self.bucket)


class ChangeLog:
    """One object for each change, in order. Milvus has Woodpecker and segments for this."""

    def __init__(self, store: ObjectStore):
        self._store = store
        self._keys = sorted(o.object_name for o in store.client.list_objects(bucket_name=store.bucket, prefix=store.prefix))
        self._next = self._number(self._keys[-1]) + 1 if self._keys else 0

    def read(self):
        """Every change as (method, database, request)."""
        # In parallel, because there are thousands after an hour under load, and clients have to wait meanwhile.
        with ThreadPoolExecutor(CONNECTIONS) as readers:
            for value in readers.map(self._value, list(self._keys)):
                method, database, request = value.split(b"\0", 2)
                yield method.decode(), database.decode(), request

    def _value(self, key: str) -> bytes:
        response = self._store.client.get_object(bucket_name=self._store.bucket, object_name=key)
        try:
            return response.read()
        finally:
            response.close()
            response.release_conn()

    def append(self, method: str, database: str, collection: str, request: bytes) -> None:
        key = f"{self._store.prefix}{self._next:012d}-{method}-{database}.{collection}"
        value = b"\0".join([method.encode(), database.encode(), request])
        self._store.client.put_object(bucket_name=self._store.bucket, object_name=key, data=io.BytesIO(value), length=len(value))
        self._next += 1
        self._keys.append(key)
        if method == "DropCollection":
            self._forget(f"-{database}.{collection}")
        if method == "Insert" and database == PROBE_DATABASE:
            self._expire(f"-Insert-{database}.{collection}")

    def _expire(self, inserts: str) -> None:
        """Keeps only the newest rows of the probe. Otherwise, the longer a cluster runs, the longer a failover would take."""
        self._remove([key for key in self._keys if key.endswith(inserts)][:-PROBE_ROWS])

    def _forget(self, collection: str) -> None:
        """Removes the changes of a dropped collection, so that a failover doesn't repeat them. After a rename, names are ambiguous."""
        if any("-RenameCollection-" in key for key in self._keys):
            return
        self._remove([key for key in self._keys[:-1] if key.endswith(collection)])

    def _remove(self, keys: list[str]) -> None:
        """Needs few requests, because a collection may have thousands of changes."""
        gone = [DeleteObject(key) for key in keys]
        for problem in self._store.client.remove_objects(bucket_name=self._store.bucket, delete_object_list=gone):
            raise OSError(f"{problem.name}: {problem.message}")
        removed = set(keys)
        self._keys = [key for key in self._keys if key not in removed]

    def _number(self, key: str) -> int:
        return int(key.removeprefix(self._store.prefix).split("-")[0])


def pool(config: Config) -> urllib3.PoolManager:
    # Milvus exports it as SSL_CERT_FILE. The default is a placeholder for a file that doesn't exist.
    own = config.get("minio.ssl.tlsCACert")
    return urllib3.PoolManager(
        timeout=urllib3.Timeout(connect=3, read=10),
        retries=False,
        maxsize=CONNECTIONS,
        cert_reqs="CERT_REQUIRED",
        ca_certs=own if own and os.path.exists(own) else SYSTEM_TRUST,
    )
