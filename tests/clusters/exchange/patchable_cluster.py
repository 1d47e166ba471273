"""The deployment tests' in-memory cluster, with what bundles and renewals need besides: patches, selectors and refusals."""

from __future__ import annotations

import base64
from contextlib import aclosing

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.kube.guarded_client import GuardedClient
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import KubeObject
from tests.operations.deploy.conftest import MemoryCluster, copy_json


class PatchableCluster(MemoryCluster):
    """`forbidden` has the (verb, kind) pairs that get status 403. The verbs are ``list``, ``write`` and ``delete``."""

    def __init__(self, context):
        super().__init__(context)
        self.forbidden = set()

    @property
    def access(self):
        return ConnectedCluster(self.context, self.context, None, self)

    def find(self, kind, namespace, name):
        """Return a view of an object, which is empty if it does not exist."""
        return KubeObject(next((obj for key, obj in self.objects.items() if key[1:] == (kind, namespace, name)), None))

    def add(self, kind, namespace, name, *, api_version="v1", metadata=None, **content):
        place = {"name": name, "namespace": namespace} if namespace else {"name": name}
        return self.put({"apiVersion": api_version, "kind": kind, "metadata": place | (metadata or {}), **content})

    def add_secret(self, namespace, name, values, **metadata):
        data = {key: base64.b64encode(value).decode() for key, value in values.items()}
        return self.add("Secret", namespace, name, metadata=metadata, data=data)

    def read_secret(self, namespace, name):
        return {key: base64.b64decode(text) for key, text in self.find("Secret", namespace, name).data.items()}

    def edit(self, kind, namespace, name, change):
        """Apply a merge patch as another client would."""
        self.put(_merge(self.find(kind, namespace, name).json, change))

    async def list(self, api_version, kind, namespace=None, *, labels=None, fields=None):
        self._authorize("list", kind)
        return [copy_json(obj) for obj in self._select(api_version, kind, namespace, fields) if _matches(obj, labels)]

    async def watch(self, api_version, kind, namespace=None, *, labels=None, fields=None):
        async with aclosing(super().watch(api_version, kind, namespace, fields=fields)) as changes:
            async for change, obj in changes:
                if change == "SYNCED" or _matches(obj, labels):
                    yield change, obj

    async def create(self, obj):
        self._authorize("write", obj["kind"])
        return await super().create(obj)

    async def replace(self, obj, **options):
        self._authorize("write", obj["kind"])
        return await super().replace(obj, **options)

    async def patch(self, ref, change):
        self._authorize("write", ref.kind)
        key = (ref.api_version, ref.kind, ref.namespace, ref.name)
        if key not in self.objects:
            raise ApiError(404, "NotFound", f"{ref.name} not found")
        return self._store("patch", key, _merge(copy_json(self.objects[key]), change), "MODIFIED")

    async def delete(self, ref, **options):
        self._authorize("delete", ref.kind)
        return await super().delete(ref, **options)

    def _authorize(self, verb, kind):
        self._answer()
        if (verb, kind) in self.forbidden:
            raise ApiError(403, "Forbidden", f"you may not {verb} this {kind}")


def route_connections(monkeypatch, clusters):
    """Lead each context to the cluster of its name, for the commands that take no connections as arguments."""

    async def connect(context, kubeconfig, **options):
        if clusters[context].down:
            raise BevelError(Code.CLUSTER_UNREACHABLE, f"Cluster {context} does not respond.")
        return clusters[context]

    monkeypatch.setattr(GuardedClient, "connect", connect)


def _merge(tree, change):
    merged = dict(tree)
    for key, value in change.items():
        if value is None:
            merged.pop(key, None)
        else:
            merged[key] = _merge(merged.get(key) or {}, value) if isinstance(value, dict) else value
    return merged


def _matches(obj, selector):
    labels = obj["metadata"].get("labels") or {}

    def is_met(term):
        key, _, value = term.partition("=")
        if key.endswith("!"):
            return labels.get(key[:-1]) != value
        return key in labels and value in ("", labels[key])

    return all(map(is_met, selector.split(","))) if selector else True
