"""The client of all commands that change clusters. It refuses changes that cannot be undone unless a `Permit` is in use.

Jobs, pods, workloads and other objects that a deployment creates again need no permit, and neither do patches.
"""

from __future__ import annotations

from bevel_tui.clusters.kube.caching_client import CachingClient
from bevel_tui.clusters.kube.client import Propagation
from bevel_tui.records.kubernetes.permit import require_permit
from bevel_tui.records.network_record import FOUNDING_SUFFIX
from bevel_tui.records.objects import KubeObject, KubeService, MutableObject, Object
from bevel_tui.records.steps import ObjectRef

#: kinds whose deletion takes data or other objects with it
_CONTAINERS = frozenset({"Namespace", "PersistentVolumeClaim", "PersistentVolume", "CustomResourceDefinition"})
_HELM_RECORD = "sh.helm.release.v1."
#: Secrets whose creation changes no identity in the ledger: a type, and the name of the account that sends transactions
_REGISTRY_LOGIN = "kubernetes.io/dockerconfigjson"
_ACCOUNT = "bevel-account"


class GuardedClient(CachingClient):
    """Its `create` and `delete` also raise BevelError(DESTRUCTIVE) for a change without a permit."""

    async def create(self, obj: Object) -> MutableObject:
        """Create an object. A key or a genesis needs a permit."""
        ref = KubeObject(obj).ref
        if may_identify_ledger(ref) and obj.get("type") != _REGISTRY_LOGIN and ref.name != _ACCOUNT:
            require_permit("create", f"{ref.kind} {ref.name}", self.context, ref.namespace)
        return await super().create(obj)

    async def delete(
        self,
        ref: ObjectRef,
        *,
        propagation: Propagation = "Background",
        uid: str | None = None,
        version: str | None = None,
    ) -> bool:
        """Delete an object. A key, a genesis, a volume, a namespace, a definition or an address needs a permit."""
        has_address = ref.kind == "Service" and KubeService(await self.get(ref)).type == "LoadBalancer"
        is_founding_record = ref.kind == "ConfigMap" and ref.name.endswith(FOUNDING_SUFFIX)
        if ref.kind in _CONTAINERS or may_identify_ledger(ref) or has_address or is_founding_record:
            namespace = ref.name if ref.kind == "Namespace" else ref.namespace
            require_permit("delete", f"{ref.kind} {ref.name}", self.context, namespace)
        return await super().delete(ref, propagation=propagation, uid=uid, version=version)


def is_irreplaceable(obj: Object) -> bool:
    """Whether an object that a chart renders holds data, a genesis or an address."""
    if obj["kind"] == "Service":
        return KubeService(obj).type == "LoadBalancer"
    return obj["kind"] in _CONTAINERS or (obj["kind"] == "ConfigMap" and may_identify_ledger(KubeObject(obj).ref))


def may_identify_ledger(ref: ObjectRef) -> bool:
    """Whether an object may hold a key or a genesis."""
    if ref.kind == "Secret":
        return not ref.name.startswith(_HELM_RECORD)
    return ref.kind == "ConfigMap" and ref.name.endswith("-genesis") and not ref.name.startswith("bevel-tui-")
