"""Roles, their members and their grants, in etcd. They are stored and listed, but not enforced."""

from pymilvus.grpc_gen import common_pb2, milvus_pb2

from .config import Config
from .etcd import Etcd
from .users import Users, success


class Grants:
    def __init__(self, config: Config, etcd: Etcd, users: Users):
        self._etcd, self._users = etcd, users
        self._prefix = f"{config.get('etcd.rootPath')}/standin/credential/"
        self.calls = {
            "CreateRole": lambda raw: self._set(True, "roles", milvus_pb2.CreateRoleRequest.FromString(raw).entity.name),
            "DropRole": lambda raw: self._set(False, "roles", milvus_pb2.DropRoleRequest.FromString(raw).role_name),
            "OperateUserRole": self._operate_member,
            "OperatePrivilege": self._operate_grant,
            "SelectRole": self._roles,
            "SelectUser": self._members,
            "SelectGrant": self._grants,
        }

    def _operate_member(self, raw: bytes) -> common_pb2.Status:
        request = milvus_pb2.OperateUserRoleRequest.FromString(raw)
        return self._set(request.type == milvus_pb2.AddUserToRole, "members", request.username, request.role_name)

    def _operate_grant(self, raw: bytes) -> common_pb2.Status:
        request = milvus_pb2.OperatePrivilegeRequest.FromString(raw)
        grant = request.entity
        return self._set(request.type == milvus_pb2.Grant, "grants", grant.role.name, grant.db_name, grant.SerializeToString().hex())

    def _roles(self, _raw: bytes) -> milvus_pb2.SelectRoleResponse:
        return milvus_pb2.SelectRoleResponse(status=success(), results=[{"role": {"name": name}} for name in self._list("roles")])

    def _members(self, raw: bytes) -> milvus_pb2.SelectUserResponse:
        results = [
            {"user": {"name": user}, "roles": [{"name": role} for role in self._list("members", user)]}
            for user in self._users.names(raw).usernames
        ]
        return milvus_pb2.SelectUserResponse(status=success(), results=results)

    def _grants(self, raw: bytes) -> milvus_pb2.SelectGrantResponse:
        wanted = milvus_pb2.SelectGrantRequest.FromString(raw).entity
        found = [milvus_pb2.GrantEntity.FromString(bytes.fromhex(text)) for text in self._list("grants", wanted.role.name, wanted.db_name)]
        return milvus_pb2.SelectGrantResponse(status=success(), entities=found)

    def _set(self, present: bool, *path: str) -> common_pb2.Status:
        key = self._prefix + "/".join(path)
        if present:
            self._etcd.put({key: ""})
        else:
            self._etcd.delete(key)
        return success()

    def _list(self, *path: str) -> list[str]:
        prefix = self._prefix + "/".join(path) + "/"
        return [key.removeprefix(prefix) for key in self._etcd.under(prefix)]
