"""After any sequence of edits, the last preset is also accepted for empty clusters.

The edits are those of `cases`, which cover every field of Fabric and Besu, and for all ledgers organizations that come
and go. Adopted organizations, partners and signing keys exist outside the preset, so their edits are left out.
"""

from __future__ import annotations

import json
import tempfile
from pathlib import Path
from random import Random

import pytest
from pydantic import ValidationError

from bevel_tui import api
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network import rules
from bevel_tui.network.access.ways import list_unchosen_ways
from bevel_tui.network.changes.change_rules import list_effects
from bevel_tui.network.changes.permanent_facts import resolve_exposure
from bevel_tui.platforms.fabric.endorsement.channel_policies import ENDORSERS
from bevel_tui.records.effects import CONTRACT
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.laws import cases
from tests.laws.cluster_model import ClusterModel
from tests.laws.histories import record_deployment
from tests.laws.sample_networks import NEED_RANGES
from tests.marks import repeat_except
from tests.network.documents import BASES, build_network, with_values
from tests.virtual_clock import run_in_virtual_time

FIRST_PRESETS = BASES | cases.BASES
FIRST_PRESETS |= {name: with_values(BASES[name], ("exposure.source_ranges", ["10.0.0.0/8"])) for name in NEED_RANGES}
OUTSIDE = ("existing", "external_organizations", "external_nodes", "genesis", "managed", "consortium")
#: the sandbox has neither the services nor the secrets that other sections refer to
SIMULATED = ("platform", "organizations")
CODE = cases.CODE
#: the channel outgrows this list as soon as two organizations have come
RESTRICTION = ((f"{CODE}.organizations", ["supplychain", "carrier"]), (f"{CODE}.endorsement", cases.POLICY))


def list_edits(ledger):
    """Return the edits, each as a sequence of changes."""
    edits = [(*case.given, (case.path, case.value), *case.along) for case in cases.CASES.get(ledger, ())]
    own = [edit for edit in edits if edit[-1][0].startswith(SIMULATED)]
    member = FIRST_PRESETS[ledger]["organizations"][1]
    comings = [((f"organizations.{index}", {**member, "name": name}),) for index, name in ((2, "bank"), (3, "mill"))]
    goings = [((f"organizations.{index}", ...),) for index in (1, 2)]
    upgrades = [((f"{CODE}.version", str(number)), (f"{CODE}.sequence", number)) for number in (2, 3, 7)]
    frequent = [*comings, *goings, *((*upgrades, RESTRICTION) if ledger == "fabric" else ())]
    return [edit for edit in (*edits, *own, *frequent * 10) if not any(word in repr(edit) for word in OUTSIDE)]


def is_accepted(recorded_state, document):
    """Return whether the network takes a preset, with any consent that keeps the ledger and overrides no chaincode rule."""
    wanted = build_network(document)
    if any(map(rules.is_refusal, rules.problems(wanted))):
        return False
    effects = list_effects(recorded_state, wanted)
    if any(effect.kind in ("found", "never") or effect.name.startswith((CONTRACT, ENDORSERS)) for effect in effects):
        return False
    changed = recorded_state.after(wanted)
    resolved = resolve_exposure(changed.applied, changed)  # the plan checks the rules again with the resolved access
    return not list_unchosen_ways(resolved) and not any(map(rules.is_refusal, rules.problems(resolved)))


def draw_last_preset(ledger, seed, edits, length=10):
    random = Random(seed)
    document = FIRST_PRESETS[ledger]
    recorded_state = record_deployment(document)
    for edit in random.choices(edits, k=length):
        try:
            edited = with_values(document, *edit)
            build_network(edited)
        except (LookupError, TypeError, ValidationError):  # an earlier edit has removed what this one changes
            continue
        if is_accepted(recorded_state, edited):
            document = edited
            recorded_state = record_deployment(document, recorded_state)
    return document


DRAWS = [(ledger, seed) for ledger in FIRST_PRESETS for seed in range(12 if ledger in cases.CASES else 3)]


@pytest.mark.parametrize(
    ("ledger", "seed"),
    repeat_except(DRAWS, *(draw for draw in DRAWS if draw[1] < (4 if draw[0] in cases.CASES else 1))),
)
def test_the_last_preset_is_accepted_for_empty_clusters(ledger, seed):
    document = draw_last_preset(ledger, seed, list_edits(ledger))
    assert ClusterModel().propose(build_network(document)).error is None, json.dumps(document)


def deploy_in_turn(*documents):
    """Deploy the presets to empty simulated clusters, and return Fabric's channels."""

    async def deploy():
        clusters = build_network(documents[0]).clusters
        specs = [ClusterSpec(cluster.context) for cluster in clusters]
        domains = [cluster.domain for cluster in clusters if cluster.domain]
        with tempfile.TemporaryDirectory() as folder:
            async with serve(specs, speed=30, state_dir=Path(folder), domains=domains) as sandbox:
                options = RunOptions(kubeconfig=str(sandbox.kubeconfig), journal=False)
                for document in documents:
                    events = [event async for event in api.deploy(build_network(document), options)]
                    assert events[-1].outcome == "ok", (events[-1].error, json.dumps(document))
                return sandbox.runtime.world.ledger(Ledgers).channels

    return run_in_virtual_time(deploy())


@pytest.mark.sandbox
def test_a_preset_fits_a_new_network_and_one_that_is_several_versions_behind():
    alone = with_values(
        FIRST_PRESETS["fabric"],
        ("organizations.1", ...),
        ("clusters.1", ...),
        ("gateway.type", "none"),
        (f"{CODE}.sequence", 2),
    )
    channels = deploy_in_turn(alone, with_values(alone, (f"{CODE}.version", "5"), (f"{CODE}.sequence", 5)))
    definition = channels["trade"].committed["assets"]
    assert (definition.version, definition.sequence) == ("5", 2)


def test_a_channel_that_has_outgrown_a_chaincode_is_accepted_for_empty_and_for_older_clusters():
    first = with_values(FIRST_PRESETS["fabric"], *RESTRICTION)
    member = first["organizations"][1]
    upgraded = with_values(first, (f"{CODE}.version", "2"))
    grown = with_values(upgraded, *((f"organizations.{i}", {**member, "name": f"org{i}"}) for i in (2, 3)))
    assert is_accepted(record_deployment(upgraded), grown)
    assert is_accepted(record_deployment(first), grown)
    assert ClusterModel().propose(build_network(grown)).error is None
