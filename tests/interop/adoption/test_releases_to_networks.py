"""What `adopt` says of clusters without exactly one network that it can describe."""

from __future__ import annotations

import base64
import gzip
import json
import re
from dataclasses import replace
from typing import Any

import pytest
import yaml

from bevel_tui.cli.adopt import report_adoption
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.interop.adoption.read_releases import ClusterContents, ContextSource, read_clusters
from bevel_tui.interop.adoption.releases_to_networks import Adopted, NoNetworkError, describe
from bevel_tui.network.load import load, parse
from bevel_tui.network.model import Network
from bevel_tui.network.rules import problems
from bevel_tui.network.save import dump
from bevel_tui.plan.build import build
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.platforms.common.interop.adoption_records import (
    AdoptedNamespace,
    InstalledRelease,
    given_names,
    natural_key,
)
from bevel_tui.platforms.ethereum.interop.adoption import count_genesis_validators
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.steps import ObjectRef, ReleaseStep
from bevel_tui.records.survey import FoundGateway
from bevel_tui.sandbox.ledgers.ethereum.programs import extra_data


def besu(
    namespace: str, chain: int, *nodes: str, copied: bool = False, cluster: str = "east", **proxy: Any
) -> AdoptedNamespace:
    genesis = json.dumps({"config": {"chainId": chain, "qbft": {"blockperiodseconds": 5}}})
    values = {"global": {"vault": {"type": "kubernetes"}, "proxy": proxy}}
    return AdoptedNamespace(
        cluster=cluster,
        namespace=namespace,
        releases=[
            InstalledRelease(name="genesis", chart="besu-genesis", values={"settings": {"secondaryGenesis": copied}}),
            *(InstalledRelease(name=node, chart="besu-node", values=values) for node in nodes),
        ],
        config_maps={"besu-genesis": {"genesis.json": genesis}},
    )


def found(*places: AdoptedNamespace, context: str = "east", **more: Any) -> ClusterContents:
    return ClusterContents(context=context, places={"besu": places} if places else {}, **{"gateways": (), **more})


def refused(*clusters: ClusterContents) -> BevelError:
    with pytest.raises(BevelError) as error:
        describe(clusters)
    return error.value


def test_without_a_release_the_contexts_are_named() -> None:
    error = refused(found(), found(context="west"))
    assert isinstance(error, NoNetworkError) and "east, west" in error.message and "--context" in str(error.remedy)


def test_networks_of_bevel_tui_are_named() -> None:
    error = refused(found(managed=frozenset({"mine"})))
    assert "mine" in error.message and str(error.remedy).endswith("bevel-tui dashboard --context east")


def test_of_two_networks_one_must_be_chosen() -> None:
    error = refused(found(besu("one-bes", 1, "validator-1"), besu("two-bes", 2, "validator-1")))
    assert error.details == ("Hyperledger Besu: east/one-bes", "Hyperledger Besu: east/two-bes")
    assert re.findall(r"-n (\S+)", str(error.remedy)) == ["one-bes"]


def test_a_copied_genesis_asks_for_the_founders_context() -> None:
    error = refused(found(besu("carrier-bes", 1, "member-1", copied=True)))
    assert "also specify the context of the organization that created it" in error.message


def test_without_the_genesis_its_context_is_asked_for() -> None:
    place = AdoptedNamespace(
        cluster="east", namespace="a-subs", releases=[InstalledRelease(name="a", chart="substrate-node")]
    )
    cluster = ClusterContents(context="east", places={"substrate": [place]}, gateways=())
    assert re.search(r"substrate-genesis.*east/a-subs", refused(cluster).message)


def behind(gateways: Any) -> Adopted:
    proxy = {"provider": "ambassador", "externalUrlSuffix": "east.example.com", "p2p": 20001}
    cluster = found(besu("corp-ledger", 1, "validator-1", "node-2", **proxy), gateways=gateways)
    return describe([cluster], "mine")


def test_namespace_ports_and_gateway_are_taken_from_the_cluster() -> None:
    network = behind([FoundGateway("ambassador", "edge", "aes")]).network
    (organization,) = network.organizations
    assert (organization.name, organization.namespace) == ("corp-ledger", "corp-ledger")
    assert organization.release_names == {"member-corp-ledger-1": "node-2"}
    assert organization.release_ports == {"validator-1": 20001, "node-2": 20001}
    gateway = network.clusters[0].existing_gateway
    assert gateway is not None
    assert (gateway.namespace, gateway.service, network.gateway.p2p_ports) == ("edge", "aes", "20001-20041")


@pytest.mark.parametrize(
    ("gateways", "why"), [((), "no ambassador Service was found"), (None, "Services cannot be read")]
)
def test_a_gateway_that_is_not_found_is_told(gateways: Any, why: str) -> None:
    told = dict(behind(gateways).unknown)
    assert told["clusters[0].existing_gateway"].startswith(why)


def test_planned_names_stay_with_the_releases_that_have_them() -> None:
    assert given_names(["a-1", "a-2", "a-3"], ["x", "a-3", "y"]) == {"a-1": "x", "a-2": "y"}


def test_numbers_in_names_are_compared_as_numbers() -> None:
    assert sorted(["node-10", "node-2", "a", "node"], key=natural_key) == ["a", "node", "node-2", "node-10"]


def test_a_kept_name_without_a_release_is_refused() -> None:
    network = behind([FoundGateway("ambassador", "edge", "aes")]).network
    renamed = network.organizations[0].model_copy(update={"name": "acme"})
    codes = [one.code for one in problems(network.model_copy(update={"organizations": (renamed,)}))]
    assert "release-name-unused" in codes
    assert "release-name-unused" not in [one.code for one in problems(network)]


def test_vault_is_described_without_its_token() -> None:
    values = {"type": "hashicorp", "address": "http://vault.url:8200", "secretEngine": "kv"}
    place = besu("a-bes", 1, "validator-1")
    node = InstalledRelease(name="node", chart="besu-node", values={"global": {"vault": values}})
    adopted = describe([found(replace(place, releases=[*place.releases, node]))])
    vault = adopted.network.vault
    assert vault is not None
    assert (vault.address, vault.secret_engine, vault.token.env) == ("http://vault.url:8200", "kv", "VAULT_TOKEN")


def test_contexts_that_sound_alike_are_two_clusters() -> None:
    one, two = (
        besu("a-bes", 1, "validator-1", cluster="prod.east", provider="ambassador", externalUrlSuffix="a.test"),
        besu("b-bes", 1, "m", copied=True, cluster="prod/east", provider="ambassador", externalUrlSuffix="b.test"),
    )
    network = describe([found(one, context="prod.east"), found(two, context="prod/east")]).network
    assert [(cluster.name, cluster.context) for cluster in network.clusters] == [
        ("prod-east", "prod.east"),
        ("prod-east-2", "prod/east"),
    ]


def test_no_preset_is_written_that_other_commands_refuse() -> None:
    one, two = besu("a-bes", 1, "validator-1"), besu("b-bes", 1, "m", copied=True, cluster="west")
    assert refused(found(one), found(two, context="west")).details[0].startswith("gateway")


def test_what_no_preset_can_say_is_told_by_its_place() -> None:
    place = besu("a-bes", 1, *(f"validator-{number}" for number in range(101)))
    error = refused(found(place))
    assert error.code is Code.USAGE
    assert error.details[0].startswith("validators: ")


async def test_without_rights_on_the_cluster_namespaces_are_asked_for() -> None:
    class Narrow:
        """A cluster in which somebody may read namespace `a-bes` only."""

        context = "east"

        async def list(self, api_version: str, kind: str, namespace: str | None = None, **_: Any) -> list[Any]:
            if namespace != "a-bes":
                raise ApiError(403, "Forbidden", f"{kind} is forbidden")
            return []

        async def close(self) -> None:
            pass

    async def connect(context: str, kubeconfig: str | None) -> Any:
        return Narrow()

    with pytest.raises(BevelError) as error:
        await read_clusters(["east"], connect=connect)
    assert "-n NAMESPACE" in error.value.remedy
    (there,) = await read_clusters(["east"], ["a-bes"], connect=connect)
    assert (there.places, there.gateways) == ({}, None)


def test_the_report_counts_nodes_in_plain_english() -> None:
    lines = list(report_adoption(Adopted(network=load("corda-two-clusters"), managers={}), None, None))
    assert any(line.endswith(": 1 notary, 1 node") or line.endswith(": 1 notary") for line in lines), lines


def test_provider_is_that_of_releases_with_volumes() -> None:
    node = {"global": {"cluster": {"provider": "azure"}}, "storage": {"size": "1Gi"}}
    default = {"global": {"cluster": {"provider": "aws"}}}
    place = besu("one-bes", 1)
    releases = [
        *place.releases,
        *(InstalledRelease(name=f"default-{n}", chart="besu-genesis", values=default) for n in range(3)),
        InstalledRelease(name="validator-1", chart="besu-node", values=node),
    ]
    assert describe([found(replace(place, releases=releases))]).network.clusters[0].provider == "azure"


@pytest.mark.parametrize(
    ("consensus", "config"), [("qbft", "qbft"), ("ibft2", "ibft2"), ("clique", "clique"), ("ibft", "istanbul")]
)
@pytest.mark.parametrize("count", [1, 4, 7, 40])
def test_validators_of_a_genesis_are_counted(consensus: str, config: str, count: int) -> None:
    addresses = [f"{number:02x}" * 20 for number in range(0x70, 0x70 + count)]
    genesis = {"config": {config: {}}, "extraData": extra_data(consensus, addresses)}
    assert count_genesis_validators(genesis) == count


def test_half_deployed_chain_says_how_many_validators_are_missing() -> None:
    place = besu("one-bes", 1, "validator-1", "validator-2")
    genesis = {"config": {"chainId": 1, "qbft": {}}, "extraData": extra_data("qbft", ["ab" * 20] * 4)}
    maps = {"besu-genesis": {"genesis.json": json.dumps(genesis)}}
    unknown = dict(describe([found(replace(place, config_maps=maps))]).unknown)
    assert unknown["organizations[0].besu.validators"] == (
        "2 of the 4 validators in the genesis are installed; "
        "unless the others were voted out, the chain needs 3 to create blocks"
    )


@pytest.mark.parametrize(
    ("kind", "releases", "cause"),
    [
        (
            "fabric",
            {"peer0": "fabric-peernode 0.15.0"},
            "peer0 in east/mill-ns uses fabric-peernode 0.15.0, a chart from",
        ),
        ("corda", {"notary": "corda-node 1.0.0"}, "a chart from before Bevel v1.1.0"),
        ("substrate", {"g": "substrate-genesis 1.1.0", "v-1": "substrate-node 1.1.0"}, "v-1 created their own keys"),
    ],
)
def test_networks_with_earlier_charts_are_refused_by_their_cause(
    kind: str, releases: dict[str, str], cause: str
) -> None:
    installed = []
    for name, chart in releases.items():
        chart_name, version = chart.split()
        installed.append(InstalledRelease(name=name, chart=chart_name, chart_version=version))
    place = AdoptedNamespace(cluster="east", namespace="mill-ns", releases=installed)
    error = refused(ClusterContents(context="east", places={kind: [place]}, gateways=()))
    assert cause in error.message
    assert "bevel-tui status --context east" in error.remedy


def record(kind: str, name: str, version: int, status: str) -> dict[str, Any]:
    labels = {"owner": "helm", "name": name, "version": str(version), "status": status}
    workload = {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": name}}
    release = {
        "name": name, "namespace": "one-bes", "version": version, "info": {"status": status},
        "chart": {"metadata": {"name": "besu-node", "version": "1.1.0"}}, "manifest": yaml.safe_dump(workload),
    }  # fmt: skip
    packed = base64.b64encode(gzip.compress(json.dumps(release).encode()))
    text = packed.decode() if kind == "ConfigMap" else base64.b64encode(packed).decode()
    meta = {"name": f"sh.helm.release.v1.{name}.v{version}", "namespace": "one-bes", "labels": labels}
    return {"kind": kind, "apiVersion": "v1", "metadata": meta, "data": {"release": text}}


async def test_clusters_of_one_context_name_keep_their_kubeconfig() -> None:
    place = besu("one-bes", 1, "validator-1", cluster="west")
    cluster = found(place, context="west", source=ContextSource("/home/user/west.yaml", "default"))
    (described,) = describe([cluster]).network.clusters
    assert (described.name, described.context, described.kubeconfig) == ("west", "default", "/home/user/west.yaml")


async def test_records_of_flux_in_another_namespace_are_read() -> None:
    stored = record("Secret", "validator-1", 1, "deployed")
    stored["metadata"]["namespace"] = "flux-system"
    flux = {"metadata": {"name": "v", "namespace": "flux-system"}, "spec": {"targetNamespace": "one-bes"}}

    class Client:
        server, context = "https://east", "east"

        async def list(
            self, _: str, kind: str, place: str | None = None, *, labels: str = "", fields: str = ""
        ) -> list[Any]:
            if kind == "HelmRelease":
                return [flux]
            return [stored] if (kind, place) == ("Secret", "flux-system") and labels else []

        async def close(self) -> None:
            pass

    async def connect(*_: Any) -> Any:
        return Client()

    (east,) = await read_clusters(["east"], ["one-bes"], connect=connect)
    assert [str(place) for place in east.places["besu"]] == ["east/one-bes"]


async def test_failed_installations_count_if_their_objects_exist() -> None:
    records = [
        record("Secret", "validator-1", 1, "deployed"),
        record("Secret", "validator-1", 2, "failed"),
        record("ConfigMap", "validator-2", 1, "deployed"),
        record("Secret", "validator-3", 1, "failed"),
        record("Secret", "validator-4", 1, "failed"),
    ]

    class Client:
        server, context = "https://east", "east"

        async def get(self, ref: ObjectRef) -> dict[str, Any] | None:
            return {} if ref.name == "validator-3" else None

        async def list(
            self, _: str, kind: str, __: str | None = None, *, labels: str = "", fields: str = ""
        ) -> list[Any]:
            return [one for one in records if one["kind"] == kind and labels]

        async def close(self) -> None:
            pass

    async def connect(*_: Any) -> Any:
        return Client()

    (east,) = await read_clusters(["east"], connect=connect)
    assert [release.name for release in east.places["besu"][0].releases] == [
        "validator-1",
        "validator-2",
        "validator-3",
    ]
    is_reported_as_ignored = {name: "ignores" in notice for name, notice in east.incomplete.items()}
    assert is_reported_as_ignored == {"east/one-bes/validator-3": False, "east/one-bes/validator-4": True}


def test_a_size_that_all_validators_share_is_carried_over() -> None:
    place = besu("one-bes", 1, "validator-1", "validator-2")
    genesis, *nodes = place.releases

    def adopt_sizes(*sizes: str) -> Any:
        sized = [
            replace(n, values={**n.values, "storage": {"size": size}}) for n, size in zip(nodes, sizes, strict=True)
        ]
        network = describe([found(replace(place, releases=[genesis, *sized]))]).network
        assert "pods-adopted" not in {problem.code for problem in problems(network)}
        return {role: settings.volume for role, settings in network.pods.roles.items()}

    assert adopt_sizes("30Gi", "30Gi") == {"validator": "30Gi", "member": "30Gi"}
    assert adopt_sizes("30Gi", "40Gi") == adopt_sizes("2Gi", "2Gi") == {}


def test_own_images_resources_and_labels_reach_a_new_node() -> None:
    place = besu("one-bes", 1, "validator-1", "validator-2")
    genesis, *nodes = place.releases
    own_image, resources = "registry.example.test/besu:23.10.2", {"limits": {"cpu": 2, "memory": "6Gi"}}

    def find_pods(network: Network) -> dict[str, Any]:
        steps = [step for step in build(network).steps if isinstance(step, ReleaseStep)]
        return {step.release: obj for step in steps for obj in manifests(step) if obj["kind"] == "StatefulSet"}

    workloads = json.loads(json.dumps(find_pods(describe([found(place)]).network)))
    for workload in workloads.values():
        workload["spec"]["template"]["spec"]["imagePullSecrets"] = [{"name": "company"}]
        workload["spec"]["template"]["spec"]["containers"][0] |= {"image": own_image, "resources": resources}
    values = {"labels": {"deployment": [{"team": "ledger"}]}, "node": {"besu": {"resources": resources}}}
    own = [replace(n, values={**n.values, **values}, manifest=json.dumps(workloads[n.name])) for n in nodes]
    document = yaml.safe_load(dump(describe([found(replace(place, releases=[genesis, *own]))]).network))
    assert document["pods"]["images"] == {"docker.io/hyperledger/besu": "registry.example.test/besu"}

    document["organizations"][0]["besu"]["validators"] = 3
    pod = find_pods(parse(yaml.safe_dump(document)))["validator-3"]["spec"]["template"]
    container = pod["spec"]["containers"][0]
    assert (container["image"], container["resources"]["limits"]) == (own_image, {"cpu": "2", "memory": "6Gi"})
    assert (pod["metadata"]["labels"]["team"], pod["spec"]["imagePullSecrets"]) == ("ledger", [{"name": "company"}])
    assert not pod["spec"].get("securityContext", {}).get("runAsNonRoot")
