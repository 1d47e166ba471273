"""The client for all commands that modify clusters. It refuses irreversible changes unless a `Permit` allows them.

No permit is needed for patches, or for objects that a deployment can recreate, such as Jobs, pods and workloads.
"""

from __future__ import annotations

from bevel_tui.clusters.kube.caching_client import CachingClient
from bevel_tui.clusters.kube.client import Propagation
from bevel_tui.kubernetes_objects.irreplaceable import is_irreplaceable, may_identify_ledger
from bevel_tui.kubernetes_objects.permit import require_permit
from bevel_tui.records.labels import SIGNING_KEY_SECRET
from bevel_tui.records.network_record import FOUNDING_SUFFIX
from bevel_tui.records.objects import KubeObject, MutableObject, Object
from bevel_tui.records.steps import ObjectRef

#: Secrets that can be created without changing a ledger identity: registry logins (by type), and by name the account
#: that sends transactions and the key that signs bundles
_REGISTRY_LOGIN = "kubernetes.io/dockerconfigjson"
_HARMLESS_NAMES = ("bevel-account", SIGNING_KEY_SECRET)


class GuardedClient(CachingClient):
    """A client whose `create` and `delete` raise BevelError(DESTRUCTIVE) for irreversible changes that have no permit."""

    async def create(self, obj: Object) -> MutableObject:
        """Create an object. Objects that may hold a key or a genesis require a permit."""
        ref = KubeObject(obj).ref
        if may_identify_ledger(ref) and obj.get("type") != _REGISTRY_LOGIN and ref.name not in _HARMLESS_NAMES:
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
        """Delete an object.

        A permit is required for keys, genesis data, founding records, volumes, namespaces, CRDs and LoadBalancer
        Services.
        """
        service = await self.get(ref) if ref.kind == "Service" else None
        is_founding_record = ref.kind == "ConfigMap" and ref.name.endswith(FOUNDING_SUFFIX)
        if is_irreplaceable(ref, service) or is_founding_record:
            namespace = ref.name if ref.kind == "Namespace" else ref.namespace
            require_permit("delete", f"{ref.kind} {ref.name}", self.context, namespace)
        return await super().delete(ref, propagation=propagation, uid=uid, version=version)
