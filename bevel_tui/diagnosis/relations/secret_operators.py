"""Read the resources from which External Secrets, Sealed Secrets and the Vault Secrets Operator create Secrets."""

from __future__ import annotations

from bevel_tui.records.objects import KubeObject
from bevel_tui.records.snapshot import object_key
from bevel_tui.records.steps import ObjectRef

_EXTERNAL_SECRETS = "external-secrets.io/v1"
#: API versions of the kinds that define a Secret
SECRET_DEFINITIONS = {
    "ExternalSecret": _EXTERNAL_SECRETS,
    "SealedSecret": "bitnami.com/v1alpha1",
    "VaultStaticSecret": "secrets.hashicorp.com/v1beta1",
}
#: kinds through which an ExternalSecret reads its values
SECRET_STORES = ("SecretStore", "ClusterSecretStore")


def identify_secret(definition: KubeObject) -> str:
    """Return the key (``Secret/namespace/name``) of the Secret that an operator creates from a definition."""
    target = definition.spec.part("target") or definition.spec.part("destination")
    return object_key("Secret", definition.namespace, target.text("name") or definition.name)


def find_store(definition: KubeObject) -> ObjectRef | None:
    """Return the store that an ExternalSecret reads from, or None for other kinds of definition."""
    store = definition.spec.part("secretStoreRef")
    if not store:
        return None
    kind = store.text("kind") or "SecretStore"
    place = definition.namespace if kind == "SecretStore" else None
    return ObjectRef(_EXTERNAL_SECRETS, kind, store.text("name"), place)
