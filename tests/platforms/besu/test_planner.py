"""The rules of the Besu planner, including its workarounds for defects in Bevel's charts.

`besu()` has two organizations behind Ambassador. The founder, supplychain, has four validators and a member node in east.
Carrier has a member node in west, or in east if there is no gateway.
"""

from __future__ import annotations

import itertools
import tomllib
from dataclasses import replace
from typing import Any

import pytest

from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.plan.decide.steps.release_digests import digest_plan
from bevel_tui.platforms.besu.expected_objects import manifests
from bevel_tui.platforms.besu.planner import steps
from bevel_tui.platforms.common.step_ids import address_step_id, gateway_crds_id
from bevel_tui.platforms.ethereum.patch_names import DROP_WS_MAPPING
from bevel_tui.records.steps import ClusterFact, HandoffStep, ObjectRef, ReleaseStep, SecretStep, SecretValue
from tests.laws.cluster_model import ClusterModel
from tests.platforms.ethereum.networks import with_open_defaults
from tests.platforms.networks import CLUSTERS, REGISTRY, VAULT, besu, fabric

FOUNDER = "east/supplychain-bes"


def plan_releases(network: Network) -> dict[str, ReleaseStep]:
    return {s.id: s for s in steps(network) if isinstance(s, ReleaseStep)}


def plan_handoffs(network: Network) -> list[HandoffStep]:
    return [s for s in steps(network) if isinstance(s, HandoffStep)]


def make_organizations(members: int, cluster: str = "east", **more: Any) -> list[dict[str, Any]]:
    return [{"name": "supplychain", "cluster": cluster, "besu": {"validators": 1, "members": members}, **more}]


def test_the_run_after_the_founding_sees_no_edit_of_a_genesis_with_the_validators_of_others() -> None:
    organizations = [{"name": name, "cluster": name, "besu": {"validators": 2}} for name in ("east", "west")]
    network = resolve_defaults(besu(organizations=organizations))
    model = ClusterModel()
    proposals = model.deploy(network), model.propose(network)
    founding, later = (proposal.plan.step("east/east-bes/genesis") for proposal in proposals)
    assert founding.files and not later.files
    assert digest_plan(founding) == digest_plan(later)


def test_route_timeout_patch_changes_only_the_mappings_of_a_running_node() -> None:
    step = plan_releases(with_open_defaults(besu()))[f"{FOUNDER}/validator-1"]
    former = replace(step, patches=tuple(name for name in step.patches if name != "ethereum-route-timeout"))
    changed = [new["kind"] for old, new in zip(manifests(former), manifests(step), strict=True) if old != new]
    assert changed == ["Mapping", "Mapping"]


def test_founders_releases_depend_on_each_other_in_order_without_a_lane() -> None:
    releases = plan_releases(besu())
    chain = ["genesis", *(f"validator-{i}" for i in range(1, 5)), "member-supplychain-1"]
    for before, after in itertools.pairwise(chain):
        assert f"{FOUNDER}/{before}" in releases[f"{FOUNDER}/{after}"].needs
    assert {step.lane for step in releases.values()} == {None}


def test_nodes_with_tessera_share_one_lane_per_namespace() -> None:
    """Tessera's hooks overwrite a shared ConfigMap without checking its version, so they must run one at a time."""
    releases = plan_releases(besu(platform={"transaction_manager": "tessera"}))
    assert {step.lane for step in releases.values() if step.values.get("tessera", {}).get("enabled")} == {
        f"{FOUNDER}/tessera-peers",
        "west/carrier-bes/tessera-peers",
    }


def test_nodes_wait_for_the_gateways_crds() -> None:
    assert gateway_crds_id("east") in plan_releases(besu())[f"{FOUNDER}/validator-1"].needs


def test_nodes_wait_for_no_crds_without_a_gateway() -> None:
    assert not any("crds" in need for s in plan_releases(besu(gateway="none")).values() for need in s.needs)


def test_nodes_wait_for_the_address_of_an_existing_gateway() -> None:
    north_with_existing_gateway = CLUSTERS[2]
    network = besu(organizations=make_organizations(members=1, cluster="north"), clusters=[north_with_existing_gateway])
    assert address_step_id("north") in plan_releases(network)["north/supplychain-bes/validator-1"].needs


def test_other_organizations_get_the_founders_genesis_and_peers_by_handoff() -> None:
    """The handoffs wait for the founder's last node, and are frozen because hooks keep changing these ConfigMaps."""
    handoffs = plan_handoffs(besu())
    assert [(h.source.name, h.key, h.target_file) for h in handoffs] == [
        ("besu-genesis", "genesis.json", "files/genesis.json"),
        ("besu-peers", "static-nodes.json", "files/static-nodes.json"),
    ]
    assert {h.policy for h in handoffs} == {"frozen"}
    assert {h.needs for h in handoffs} == {(f"{FOUNDER}/member-supplychain-1",)}
    assert {h.target_step for h in handoffs} == {"west/carrier-bes/genesis"}
    secondary = plan_releases(besu())["west/carrier-bes/genesis"]
    assert secondary.values["settings"]["secondaryGenesis"] is True
    assert "rawGenesisConfig" not in secondary.values


def test_organization_in_the_founders_cluster_also_gets_handoffs() -> None:
    assert {(h.cluster, h.target_cluster) for h in plan_handoffs(besu(gateway="none"))} == {("east", "east")}


def test_first_validator_is_the_bootnode_of_all_other_nodes() -> None:
    """The first validator cannot use bootnodes, because the ConfigMap lists none when it starts."""
    network = besu(platform={"bootnodes": True})
    node = {
        name.rpartition("/")[2]: s.values["node"] for name, s in plan_releases(network).items() if "node" in s.values
    }
    assert {name for name, values in node.items() if values["isBootnode"]} == {"validator-1"}
    assert {name for name, values in node.items() if not values["usesBootnodes"]} == {"validator-1"}
    assert plan_handoffs(network)[-1].key == "bootnodes-json"  # other organizations get the list too


def test_genesis_generates_one_private_and_retained_key_for_each_validator() -> None:
    genesis = plan_releases(besu())[f"{FOUNDER}/genesis"]
    assert genesis.values["rawGenesisConfig"]["blockchain"]["nodes"] == {"generate": True, "count": 4}
    secrets = [p.ref.name for p in genesis.produces if p.ref.kind == "Secret"]
    assert secrets == [f"besu-node-validator-{i}-keys" for i in range(1, 5)]
    keys = next(p for p in genesis.produces if p.ref.kind == "Secret")
    assert {"nodekey", "accountPrivate.key"} <= set(keys.private)
    assert keys.keep


def test_genesis_has_the_consensus_settings_of_the_preset() -> None:
    network = besu(platform={"consensus": "ibft2", "chain_id": 7, "block_period": 3})
    config = plan_releases(network)[f"{FOUNDER}/genesis"].values["rawGenesisConfig"]["genesis"]["config"]
    assert config == {"chainId": 7, "algorithm": {"consensus": "ibft2", "blockperiodseconds": 3}}


def test_p2p_ports_are_unique_at_each_gateway() -> None:
    """Each cluster allocates ports from the start of the range."""
    ports = {
        name: s.values["global"]["proxy"]["p2p"] for name, s in plan_releases(besu()).items() if s.chart == "besu-node"
    }
    assert [ports[f"{FOUNDER}/validator-{i}"] for i in range(1, 5)] == [15010, 15011, 15012, 15013]
    assert ports["west/carrier-bes/member-carrier-1"] == 15010


def test_assigned_p2p_ports_are_used() -> None:
    assigned_ports = {("east", "supplychain-bes", f"validator-{i}"): 16000 + i for i in range(1, 5)}
    assigned_ports |= {
        ("east", "supplychain-bes", "member-supplychain-1"): 1,
        ("west", "carrier-bes", "member-carrier-1"): 2,
    }
    planned = {s.id: s for s in steps(besu(), assigned_ports) if isinstance(s, ReleaseStep)}
    assert planned[f"{FOUNDER}/validator-3"].values["global"]["proxy"]["p2p"] == 16003


@pytest.mark.parametrize(
    ("gateway", "is_dropped", "kinds"),
    [("none", True, set()), ("ambassador", False, {"Mapping"})],
    ids=["no-gateway", "ambassador"],
)
def test_websocket_mapping_is_dropped_without_ambassador(gateway: str, is_dropped: bool, kinds: set[str]) -> None:
    """The chart renders the Mapping for every gateway, but a cluster without Ambassador's CRDs rejects it."""
    node = plan_releases(besu(gateway))[f"{FOUNDER}/validator-1"]
    assert (DROP_WS_MAPPING in node.patches) is is_dropped
    assert {m["kind"] for m in manifests(node)} & {"Mapping"} == kinds
    assert {e.ref.kind for e in node.expects} & {"Mapping"} == kinds


def test_transaction_pool_capacity_overrides_the_charts_default() -> None:
    """The chart's default of 12 bytes for the transaction pool rejects every transaction."""
    member = plan_releases(besu())[f"{FOUNDER}/member-supplychain-1"]
    (written,) = (m["data"]["config.toml"] for m in manifests(member) if "config.toml" in m.get("data", {}))
    assert tomllib.loads(written)["tx-pool-layer-max-capacity"] == 12_500_000


@pytest.mark.parametrize("number", [999_999, 1_000_000, 4_503_599_627_370_476])
def test_large_chain_id_is_not_rendered_in_scientific_notation(number: int) -> None:
    genesis = plan_releases(besu(platform={"chain_id": number}))[f"{FOUNDER}/genesis"]
    (job,) = (m for m in manifests(genesis) if m["metadata"]["name"] == "besu-genesis-init")
    assert f"--chainID {number} " in job["spec"]["template"]["spec"]["containers"][0]["args"][0]


def test_image_tag_is_the_version_in_the_preset() -> None:
    node = plan_releases(besu(platform={"version": "24.1.0"}))[f"{FOUNDER}/validator-1"]
    assert node.values["image"]["besu"]["tag"] == "24.1.0"


def test_uninstalling_leaves_keys_and_genesis_with_the_chain_data() -> None:
    """They are removed together, with --purge-data."""
    network = besu(gateway="none", platform={"transaction_manager": "tessera"})
    releases = plan_releases(network)
    assert releases[f"{FOUNDER}/genesis"].values["settings"]["removeGenesisOnDelete"] is False
    member = releases[f"{FOUNDER}/member-supplychain-1"]
    assert member.values["node"]["removeKeysOnDelete"] is False
    assert member.values["tessera"]["tessera"]["removeKeysOnDelete"] is False


def test_tessera_is_enabled_only_for_member_nodes() -> None:
    releases = plan_releases(besu(gateway="none", platform={"transaction_manager": "tessera"}))
    enabled = {name for name, s in releases.items() if s.chart == "besu-node" and s.values["tessera"]["enabled"]}
    assert enabled == {f"{FOUNDER}/member-supplychain-1", "east/carrier-bes/member-carrier-1"}


def test_tessera_uses_plain_http_without_vault() -> None:
    """TLS mode STRICT needs certificates from Vault. Tessera's volumes use the node's StorageClass."""
    releases = plan_releases(besu(gateway="none", platform={"transaction_manager": "tessera"}))
    values = releases["east/carrier-bes/member-carrier-1"].values
    assert values["tls"] == {"enabled": False}
    assert values["tessera"]["tessera"]["tlsMode"] == "OFF"
    assert values["tessera"]["storage"]["enabled"] is False
    assert values["tessera"]["tessera"]["peerNodes"] == [
        {"url": "http://tessera-member-supplychain-1.supplychain-bes:9000"}
    ]
    first = releases[f"{FOUNDER}/member-supplychain-1"].values["tessera"]["tessera"]
    assert "peerNodes" not in first


def test_members_of_a_namespace_share_the_first_members_tls_certificate() -> None:
    """The tls subchart has fixed object names, so it can be installed only once in a namespace."""
    network = besu(
        organizations=make_organizations(members=2), platform={"transaction_manager": "tessera"}, vault=VAULT
    )
    releases = plan_releases(network)
    first, second = (releases[f"{FOUNDER}/member-supplychain-{i}"] for i in (1, 2))
    assert (first.values["tls"]["enabled"], second.values["tls"]["enabled"]) == (True, False)
    assert second.values["tessera"]["tessera"]["tlsMode"] == "STRICT"
    endpoint = second.endpoints[-1]
    assert endpoint.trust == (ObjectRef("v1", "Secret", "tls-tls-certs", "supplychain-bes"), "tls.crt")
    assert endpoint.certificate_names == ("member-supplychain-1.east.example.test",)
    assert first.endpoints[-1].certificate_names == ()


def test_tessera_connects_to_its_peers_through_their_gateway() -> None:
    network = besu(platform={"transaction_manager": "tessera"}, vault=VAULT)
    values = plan_releases(network)["west/carrier-bes/member-carrier-1"].values["tessera"]["tessera"]
    assert values["port"] == 443
    assert values["peerNodes"] == [{"url": "https://member-supplychain-1.east.example.test:443"}]


def test_endpoints_behind_ambassador_have_public_host_names() -> None:
    """The chart appends `rpc` and `ws` to the node's name without a dot."""
    node = plan_releases(besu())["west/carrier-bes/member-carrier-1"]
    assert [(e.host, e.port, e.probe, e.exposed) for e in node.endpoints] == [
        ("member-carrier-1rpc.west.example.test", 80, "json-rpc", True),
        ("member-carrier-1ws.west.example.test", 80, "ws", True),
        ("member-carrier-1.west.example.test", 15010, "tcp", True),
    ]
    assert node.endpoints[0].service == "besu-node-member-carrier-1.carrier-bes:8545"


def test_endpoints_without_a_gateway_are_cluster_internal() -> None:
    node = plan_releases(besu(gateway="none"))["east/carrier-bes/member-carrier-1"]
    host = "besu-node-member-carrier-1.carrier-bes.svc.cluster.local"
    assert [(e.host, e.port, e.exposed) for e in node.endpoints] == [
        (host, 8545, False),
        (host, 8546, False),
        (host, 30303, False),
    ]


# ---------------------------------------------------------------- behaviour that all platforms share


def test_each_organization_has_its_own_vault_paths() -> None:
    """If two namespaces share an auth path, only the last one can log in."""
    vaults = {s.namespace: s.values["global"]["vault"] for s in plan_releases(besu(vault=VAULT)).values()}
    assert {v["authPath"] for v in vaults.values()} == {"net-supplychain", "net-carrier"}  # the network is named net
    assert {v["secretPrefix"] for v in vaults.values()} == {"data/net-supplychain", "data/net-carrier"}


def test_vault_values_name_the_platform_and_default_to_the_clusters_api_server() -> None:
    values = plan_releases(besu(vault=VAULT))[f"{FOUNDER}/genesis"].values["global"]
    assert values["vault"]["network"] == "besu"
    assert values["cluster"]["kubernetesUrl"] == ClusterFact("server")


def test_vault_uses_the_kubernetes_url_in_the_preset() -> None:
    network = besu(vault={**VAULT, "kubernetes_urls": {"east": "https://api.east"}})
    values = plan_releases(network)[f"{FOUNDER}/genesis"].values["global"]
    assert values["cluster"]["kubernetesUrl"] == "https://api.east"


def test_vault_and_registry_secrets_are_created_before_the_genesis() -> None:
    """Vault's CA is stored under two keys, because the charts differ in which one they read."""
    secrets = [s for s in steps(besu(vault=VAULT, registry=REGISTRY)) if isinstance(s, SecretStep)]
    east_secrets = {s.name: s for s in secrets if s.cluster == "east"}
    assert east_secrets["roottoken"].data == (("token", SecretValue(env="TOKEN")),)
    assert [key for key, _ in east_secrets["vault-ca"].data] == ["ca.crt.pem", "ca-crt.pem"]
    assert east_secrets["regcred"].secret_type == "kubernetes.io/dockerconfigjson"
    genesis = plan_releases(besu(vault=VAULT, registry=REGISTRY))[f"{FOUNDER}/genesis"]
    assert {s.id for s in east_secrets.values()} <= set(genesis.needs)


def test_no_secrets_are_planned_without_vault_or_a_registry() -> None:
    assert not [s for s in steps(besu()) if isinstance(s, SecretStep)]


def test_pull_secret_is_also_set_for_subcharts() -> None:
    """Subcharts do not inherit image.pullSecret."""
    network = besu(gateway="none", platform={"transaction_manager": "tessera"}, registry=REGISTRY)
    values = plan_releases(network)[f"{FOUNDER}/member-supplychain-1"].values
    assert values["image"]["pullSecret"] == values["tessera"]["image"]["pullSecret"] == "regcred"
    genesis = plan_releases(network)[f"{FOUNDER}/genesis"].values
    assert genesis["bevel-vault-mgmt"]["image"]["pullSecret"] == "regcred"


@pytest.mark.parametrize(
    ("cluster", "provider", "provisioner", "parameters"),
    [
        pytest.param({"provider": "gcp"}, "gcp", None, None, id="known-provider"),
        pytest.param(
            {"provider": "kind"},
            "kind",
            ClusterFact("provisioner"),
            {"kind": ClusterFact("parameters")},
            id="unknown-provider",
        ),
        pytest.param(
            {"provider": "aws", "storage": {"class": "fast"}},
            "other",
            ClusterFact("provisioner", "fast"),
            {"other": ClusterFact("parameters", "fast")},
            id="storage-class",
        ),
        pytest.param(
            {"provider": "aws", "storage": {"provisioner": "ebs.csi.aws.com", "parameters": {"type": "gp3"}}},
            "other",
            "ebs.csi.aws.com",
            {"other": {"type": "gp3"}},
            id="provisioner-with-parameters",
        ),
        pytest.param(
            {"provider": "other", "storage": {"provisioner": "csi.example"}},
            "other",
            "csi.example",
            None,
            id="provisioner-only",
        ),
    ],
)
def test_storage_values_follow_the_clusters_provider_and_settings(
    cluster: dict[str, Any], provider: str, provisioner: Any, parameters: Any
) -> None:
    """Bevel renders no provisioner for a provider that it does not know, so that of the default StorageClass is used."""
    clusters = [{"name": "east", "context": "c", **cluster}]
    node = plan_releases(besu(gateway="none", clusters=clusters))[f"{FOUNDER}/validator-1"]
    assert node.values["global"]["cluster"]["provider"] == provider
    assert node.values["storage"].get("provisioner") == provisioner
    assert node.values["storage"].get("parameters") == parameters
    # Node-local provisioners require this mode, and it puts the volume in the pod's zone.
    assert node.values["storage"]["volumeBindingMode"] == "WaitForFirstConsumer"


def test_placement_is_applied_to_every_pod_by_a_chart_patch() -> None:
    """Bevel's charts have no values for node selectors or tolerations."""
    placement = {"node_selector": {"pool": "ledger"}, "tolerations": [{"key": "x", "operator": "Exists"}]}
    for step in plan_releases(besu(gateway="none", placement=placement)).values():
        assert "pod-placement" in step.patches
        assert step.values["global"]["placement"] == {
            "nodeSelector": {"pool": "ledger"},
            "tolerations": [{"key": "x", "operator": "Exists"}],
        }
        pods = [m["spec"]["template"]["spec"] for m in manifests(step) if "template" in m.get("spec", {})]
        assert pods
        assert all(pod["nodeSelector"] == {"pool": "ledger"} for pod in pods)


def test_genesis_is_not_patched_without_placement() -> None:
    genesis = plan_releases(besu(gateway="none"))[f"{FOUNDER}/genesis"]
    assert genesis.patches == ()
    assert "placement" not in genesis.values["global"]


def test_steps_of_an_unmanaged_organization_are_planned_as_unmanaged() -> None:
    organizations = [
        {"name": "supplychain", "cluster": "east", "besu": {"validators": 4, "members": 1}},
        {"name": "carrier", "cluster": "west", "managed": False},
    ]
    is_managed = {s.id: s.managed for s in steps(besu(organizations=organizations))}
    assert is_managed["west/carrier-bes"] is False
    assert is_managed["west/carrier-bes/member-carrier-1"] is False
    assert is_managed["handoff/genesis/supplychain->carrier"] is False
    assert is_managed[f"{FOUNDER}/validator-1"] is True


def test_account_password_is_planned_as_a_secret_reference() -> None:
    network = with_open_defaults(
        besu(gateway="none", platform={"transaction_manager": "tessera", "account_password": {"env": "PW"}})
    )
    releases, password = plan_releases(network), SecretValue(env="PW", word=True)  # the scripts don't quote it
    assert releases[f"{FOUNDER}/genesis"].values["rawGenesisConfig"]["blockchain"]["accountPassword"] == password
    member = releases[f"{FOUNDER}/member-supplychain-1"].values
    assert member["node"]["besu"]["account"]["password"] == password
    assert member["tessera"]["tessera"]["password"] == password


def test_another_platforms_network_is_refused() -> None:
    with pytest.raises(TypeError, match="fabric"):
        steps(fabric())
