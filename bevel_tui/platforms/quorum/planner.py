"""The steps of a GoQuorum network. `platforms.ethereum.planner` contains the common part with Besu.

Nodes outside the genesis need their own step for keys, because the chart's hook creates empty ones.
"""

from __future__ import annotations

from typing import cast

from bevel_tui.platforms.common import release_steps
from bevel_tui.platforms.common.monitoring import monitoring_chart
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.organizations import Ports, is_joining, namespace_of
from bevel_tui.platforms.common.step_ids import keys_id, namespace_id
from bevel_tui.platforms.ethereum import monitoring, passwords
from bevel_tui.platforms.ethereum.expected.expected_objects import QUORUM_KEYS
from bevel_tui.platforms.ethereum.patch_names import DROP_WS_MAPPING
from bevel_tui.platforms.ethereum.planner import EthereumPlanner
from bevel_tui.platforms.ethereum.quorum_settings import Quorum
from bevel_tui.platforms.ethereum.rpc_interfaces import QUORUM_PUBLIC_APIS
from bevel_tui.platforms.ethereum.settings import read_settings
from bevel_tui.platforms.quorum import expected_objects
from bevel_tui.platforms.quorum.expected_objects import (
    BEHAVIOURS,
    GENESIS_FUNCTION,
    VERSION,
    keys_name,
)
from bevel_tui.platforms.quorum.keys import KIND
from bevel_tui.platforms.quorum.patches.table import GENESIS_ROWS, NODE_ROWS
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.objects import Object
from bevel_tui.records.steps import KeysStep, ObjectRef, Produced, ReleaseStep, Step

__all__ = ["DROP_WS_MAPPING", "behaviours", "manifests", "steps"]

behaviours = {**BEHAVIOURS, monitoring.QUORUM.chart: monitoring_chart.BEHAVIOUR}

#: In KiB. GoQuorum refuses a genesis with a value outside 24 to 128 (params/config.go). The chart's default is
#: Besu's, in bytes.
CONTRACT_SIZE = "128"
#: Host and TLSContext use Secret tls-tls-certs, but the subchart's default is ambassador-tls-gen-tls-certs
TLS_NAME = "tls"

PRIVATE_NODE_KEYS = ("nodekey", "accountPrivateKey", "accountPassword", "accountKeystore")


def keys_step(network: Network, organization: Organization, node: str, step_id: str) -> KeysStep:
    """Create the keys of a node outside the genesis, because its hook would create empty ones."""
    namespace = namespace_of(network, organization)
    return KeysStep(
        id=step_id,
        cluster=organization.cluster,
        namespace=namespace,
        organization=organization.name,
        managed=organization.managed,
        needs=(namespace_id(organization.cluster, namespace),),
        estimate=0.1,
        name=keys_name(node, namespace),
        keys=KIND,
        password=release_steps.unquoted_reference(read_settings(network).account_password),
    )


def manifests(step: ReleaseStep) -> tuple[Object, ...]:
    """The reduced manifests for a release step. Raises KeyError for a chart of another platform."""
    if step.chart in monitoring.PROGRAMS:
        return monitoring.build_manifests(step)
    return expected_objects.manifests(step)


def steps(network: Network, ports: Ports | None = None) -> tuple[Step, ...]:
    """All steps of a GoQuorum network except the gateways'. `ports`: p2p port by (cluster, namespace, release)."""
    return _QuorumPlanner.plan(network, ports)


class _QuorumPlanner(EthereumPlanner):
    name = "quorum"
    title = "GoQuorum"
    node_rows = NODE_ROWS
    genesis_rows = GENESIS_ROWS
    version = VERSION
    behaviours = BEHAVIOURS

    @property
    def quorum(self) -> Quorum:
        return cast("Quorum", self.network.platform)

    def manifests(self, step: ReleaseStep) -> tuple[Object, ...]:
        return manifests(step)

    def account(self) -> str:
        return "vault-auth"

    def raw_genesis(self) -> dict[str, object]:
        return {**super().raw_genesis(), "contractSizeLimit": CONTRACT_SIZE}

    def genesis_products(self, namespace: str, validators: int) -> tuple[Produced, ...]:
        """The genesis and the validators' keys, which are kept as long as the chain data."""
        genesis = ObjectRef("v1", "ConfigMap", "quorum-genesis", namespace)
        keys = (
            ObjectRef("v1", "Secret", keys_name(f"validator-{index}", namespace), namespace)
            for index in range(validators)
        )
        return (
            Produced(genesis, ("genesis.json",), keep=True),
            *(Produced(ref, QUORUM_KEYS, PRIVATE_NODE_KEYS, keep=True) for ref in keys),
        )

    def before(self, organization: Organization, release: NamedRelease) -> tuple[Step, ...]:
        """Create the keys of a member. Without them, the hook would write an empty Secret and a peer without a key.

        Validators use the keys that the genesis Job created in their namespace.
        """
        if release.role != "member":
            return ()
        namespace = namespace_of(self.network, organization)
        step_id = keys_id(organization.cluster, namespace, release.name)
        return (keys_step(self.network, organization, release.name, step_id),)

    def own_values(self, organization: Organization, release: NamedRelease) -> dict[str, object]:
        quorum = self.quorum
        password = passwords.choose_value(self.network, organization)
        apis = ",".join(QUORUM_PUBLIC_APIS)
        values: dict[str, object] = {
            "image": {"quorum": {"repository": "quorumengineering/quorum", "tag": quorum.version}},
            # Bevel's samples set `node.goquorum` instead, which no template reads
            "node": {
                "quorum": {
                    "networkId": quorum.network_id,
                    "miner": {"blockPeriod": quorum.block_period},
                    **({"rpc": {"api": apis}, "ws": {"api": apis}} if organization.is_closed else {}),
                    **({} if password is None else {"account": {"password": password}}),
                }
            },
        }
        if self.holds_tls(organization, release):
            values["tls"] = {"enabled": True, "nameOverride": TLS_NAME}
        return values

    def earlier_genesis_patches(self) -> tuple[tuple[str, ...], ...]:
        return ((),) if self.network.vault is not None else ((GENESIS_FUNCTION,), ())

    def node_products(self, organization: Organization, release: NamedRelease) -> tuple[Produced, ...]:
        """The list of peers, which the hook of the founder's first node creates. Other organizations get it with
        their genesis release."""
        if is_joining(self.network, organization):
            return ()
        peers = ObjectRef("v1", "ConfigMap", "quorum-peers", namespace_of(self.network, organization))
        return (Produced(peers, ("static-nodes.json",), keep=True),)
