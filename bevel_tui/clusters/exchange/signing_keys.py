"""Keep each organization's signing key in a Secret in its namespace, where its backups find it."""

from __future__ import annotations

from bevel_tui.clusters.create_missing import create_missing
from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.network.consortium.signatures import SigningKey
from bevel_tui.network.model import Network, Organization
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.labels import NETWORK, SIGNING_KEY_SECRET, network_labels
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import NamespaceStep, ObjectRef


def _locate_secret(network: Network, organization: Organization) -> ObjectRef:
    return ObjectRef("v1", "Secret", SIGNING_KEY_SECRET, namespace_of(network, organization))


async def read_key(client: ClusterClient, network: Network, organization: Organization) -> SigningKey | None:
    """Return an organization's key, or None if it has no usable one. Raises ApiError."""
    return SigningKey.parse(KubeObject(await client.get(_locate_secret(network, organization))).data)


async def claim_unused_key(client: ClusterClient, network: Network, organization: Organization) -> None:
    """Label a key and its namespace for this network, if the key was created under another name and nothing was deployed.

    Otherwise, a purge would keep the namespace as that of another network. Raises ApiError.
    """
    ref = _locate_secret(network, organization)
    earlier_name = KubeObject(await client.get(ref)).labels.get(NETWORK)
    if earlier_name in (None, network.name):
        return
    secrets = map(KubeObject, await client.list("v1", "Secret", ref.namespace))
    if any(secret.labels and secret.name != ref.name for secret in secrets):  # such as a Helm release
        return
    for target in (ObjectRef("v1", "Namespace", str(ref.namespace)), ref):
        if KubeObject(await client.get(target)).labels.get(NETWORK) == earlier_name:
            await client.patch(target, {"metadata": {"labels": network_labels(network.name)}})


async def write_key(client: ClusterClient, network: Network, step: NamespaceStep, key: SigningKey) -> None:
    """Store a key in the step's namespace, which is created as a deployment would create it. Raises ApiError."""
    labels = network_labels(network.name)
    name = str(step.namespace)
    if await client.get(ObjectRef("v1", "Namespace", name)) is None:
        metadata = {"name": name, "labels": {**dict(step.labels), **labels}}
        await create_missing(client, {"apiVersion": "v1", "kind": "Namespace", "metadata": metadata})
    secret = await client.get(ObjectRef("v1", "Secret", SIGNING_KEY_SECRET, name))
    if secret is None:
        metadata = {"name": SIGNING_KEY_SECRET, "namespace": name, "labels": labels}
        await client.create({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": key.to_data()})
    else:
        secret["metadata"].pop("managedFields", None)
        await client.replace({**secret, "data": key.to_data()})
