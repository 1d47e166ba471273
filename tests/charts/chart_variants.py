"""The distinct charts that plans install: each pair of one of Bevel's charts and a list of patches.

The networks are those that other tests have anyway. `_plan_further_networks` adds what they lack, so that every patch is used.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from functools import cache
from pathlib import Path

import yaml

from bevel_tui.network.changes.history import RecordedState
from bevel_tui.network.load import load
from bevel_tui.network.model import Network
from bevel_tui.plan.build import build
from bevel_tui.platforms.common.shared_charts import EXISTING_STORAGE_CLASS
from bevel_tui.platforms.patch_catalogue import load_patches
from bevel_tui.records.errors import BevelError
from bevel_tui.records.steps import ReleaseStep
from tests.charts.long_names import make_longest
from tests.charts.shipped_presets import PRESETS, read_preset
from tests.charts.topologies import EXTRA_TOPOLOGIES, GROWN_TOPOLOGIES, TOPOLOGIES
from tests.gateways.pairs import make_pair
from tests.platforms.besu.partners import make_settings
from tests.platforms.networks import CLUSTERS, NO_CA, besu, fabric, quorum

_PLAN_CASES = sorted((Path(__file__).parents[1] / "plan" / "cases").glob("*.yaml"))


def list_releases(network: Network, recorded_state: RecordedState | None = None) -> list[ReleaseStep]:
    """The releases of a network's plan that install one of Bevel's ledger charts."""
    return [
        step
        for step in build(network, recorded_state).steps
        if isinstance(step, ReleaseStep) and step.origin == "ledger"
    ]


@cache
def find_distinct_releases() -> dict[str, ReleaseStep]:
    """The first release of each chart and list of patches, by ``NETWORK: STEP``. Today's defaults come first."""
    distinct: dict[object, tuple[str, ReleaseStep]] = {}
    for name, releases in _plan_networks():
        for step in releases:
            distinct.setdefault((step.chart, step.patches), (f"{name}: {step.id}", step))
    return dict(distinct.values())


def list_unused_patches() -> list[str]:
    """The patches that no network gets."""
    return sorted(load_patches().keys() - {name for step in find_distinct_releases().values() for name in step.patches})


def _plan_networks() -> Iterator[tuple[str, list[ReleaseStep]]]:
    for path in PRESETS:
        yield path.stem, list_releases(read_preset(path))
    for path in PRESETS:
        if path.stem.endswith("-two-clusters"):
            yield f"{path.stem} with everything", list_releases(read_preset(path, with_everything=True))
            document = yaml.safe_load(path.read_text())
            yield f"{path.stem} of 2024", list_releases(Network.model_validate({**document, "defaults": 2024}))
            yield f"{path.stem}, open", list_releases(read_preset(path, exposure="open"))
    for path in _PLAN_CASES:
        yield f"case {path.stem}", list_releases(load(str(path)))
    for topology in (*TOPOLOGIES, *EXTRA_TOPOLOGIES, *GROWN_TOPOLOGIES):
        recorded_state = (
            RecordedState.of(Network.model_validate(topology.founded)).after(topology.network)
            if topology.founded
            else None
        )
        try:
            releases = list_releases(topology.network, recorded_state)
        except BevelError:  # Bevel's READMEs have networks that the rules refuse
            continue
        yield f"topology {topology.name}", releases
    yield from _plan_further_networks()


def _plan_further_networks() -> Iterator[tuple[str, list[ReleaseStep]]]:
    for make in (besu, quorum):
        for rpc in ("token", "none"):
            yield f"{make.__name__} with rpc {rpc}", list_releases(make(exposure={"rpc": rpc}))
        yield f"{make.__name__} while closing", list_releases(make(access="closing"))
    for ledger, changes in (("besu", [("exposure", {"rpc": "token"})]), ("besu", []), ("quorum", []), ("fabric", [])):
        yield (
            f"{ledger} on a Gateway{' with a token' * len(changes)}",
            list_releases(make_pair(ledger, "gateway-api", *changes)),
        )
    upgraded = besu(platform={"version": "26.8.0"})
    yield (
        "upgraded besu",
        list_releases(upgraded, RecordedState.of(besu(platform={"version": "23.10.2"})).after(upgraded)),
    )
    yield "besu with a balance check", list_releases(besu(platform={"version": "26.6.0"}))
    sequenced = {"roles": {"validator": {"env": {"BESU_TX_POOL": "SEQUENCED"}}}}
    yield "besu with the sequenced pool", list_releases(besu(pods=sequenced))
    inside = {"gateway": "none", "clusters": [{"name": "east", "context": "east"}]}
    alone = [{"name": "north", "cluster": "east", "besu": {"validators": 1}}]
    yield "besu with full names", list_releases(besu(platform={"service_names": "full"}, organizations=alone, **inside))
    members = [{"name": "north", "cluster": "east", "besu": {"archive_members": [1]}}]
    joined = make_settings(node_allowlist=True)
    yield "joined chain", list_releases(besu(platform=joined, organizations=members, **inside))
    consortium = load("besu-consortium")
    yield "founded with all validators", list_releases(consortium, RecordedState.of(consortium))
    forked = besu(platform={"evm_version": "osaka", "block_period": 2, "gas_limit": 100_000_000})
    yield (
        "changed rules",
        list_releases(forked, RecordedState.of(besu(platform={"evm_version": "london"})).after(forked)),
    )
    founded, grown = (
        besu(defaults=2024, organizations=[{"name": "north", "cluster": "east", "besu": {"validators": count}}])
        for count in (4, 5)
    )
    yield "votes by Bevel's chart", list_releases(grown, RecordedState.of(founded).after(grown))
    yield "existing binding", list_releases(besu(vault={**NO_CA, "auth_delegator": "existing"}))
    organization = {
        "name": "north",
        "cluster": "east",
        "subject": "O=Müller,C=DE",
        "fabric": {"orderers": 1, "peers": 1},
    }
    yield "subject in UTF-8", list_releases(fabric(organizations=[organization], clusters=CLUSTERS[:1]))
    shop = {"name": "south", "cluster": "east", "fabric": {"peers": 1, "cli": True}}
    ordering_shop = {**shop, "fabric": {"orderers": 1, "peers": 2, "cli": True}}
    founded, grown = (fabric(organizations=[organization, one], clusters=CLUSTERS[:1]) for one in (shop, ordering_shop))
    yield "later ordering organization", list_releases(grown, RecordedState.of(founded).after(grown))
    second = {"name": "mill", "cluster": "east", "fabric": {"orderers": 2, "peers": 0}}
    spread = fabric(organizations=[organization, second, shop], clusters=CLUSTERS[:1])
    yield "member that can lose its orderer", list_releases(spread)
    batched = {"channels": [{"name": "orders", "batch": {"timeout": "500ms", "max_messages": 500}}]}
    shared = fabric(platform=batched, organizations=[organization, {**shop, "managed": False}], clusters=CLUSTERS[:1])
    yield "batch settings in the genesis", list_releases(shared)
    own_policy = {"name": "assets", "external": {"image": "a.test/a"}, "endorsement": "OR('northMSP.peer')"}
    minority = {"chaincodes": [{**own_policy, "organizations": ["north"]}]}
    network = fabric(platform=minority, organizations=[organization, shop], clusters=CLUSTERS[:1])
    yield "approval without a package", list_releases(network)
    yield (
        "large quorum",
        list_releases(
            quorum(organizations=[{"name": "north", "cluster": "east", "quorum": {"validators": 4, "members": 20}}])
        ),
    )
    yield "longest names", list_releases(make_longest("2.5.4"))
    # a run adds this patch when it finds the StorageClass of another network
    validator = next(step for step in list_releases(besu(defaults=2024)) if step.chart == "besu-node")
    yield "existing class", [replace(validator, patches=(*validator.patches, EXISTING_STORAGE_CLASS))]
