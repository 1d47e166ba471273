"""Besu validators in several organizations: the plan, its rules, and the script of the Job that votes them in.

The genesis lists only the validators of the founder, mint. Other organizations announce their validators, and every
organization runs a Job that votes to admit them.
"""

from __future__ import annotations

import asyncio
import json
import os
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer

from bevel_tui.network.changes.change_rules import list_effects
from bevel_tui.network.changes.history import RecordedState, of_data, to_data
from bevel_tui.network.model import Network
from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.build import build
from bevel_tui.plan.decide.steps.release_digests import digest_plan
from bevel_tui.plan.ownership import awaited_steps
from bevel_tui.platforms.besu import membership_chart
from bevel_tui.platforms.ethereum.consensus_limits import describe_cluster_loss
from bevel_tui.records.steps import HandoffStep, ReleaseStep
from tests.platforms.besu.chain_records import observe
from tests.platforms.besu.membership_mocks import KUBECTL, describe_node
from tests.platforms.networks import CLUSTERS, besu

NAMES = ("mint", "buyer", "store")


def consortium(*counts: int, **more: Any) -> Network:
    """A network in which mint, buyer and store have these numbers of validators, in the clusters east, west and north."""
    organizations = [
        {"name": name, "cluster": cluster["name"], "besu": {"validators": count, "members": 1}}
        for name, cluster, count in zip(NAMES, CLUSTERS, counts, strict=False)
    ]
    return besu(organizations=organizations, clusters=CLUSTERS[: len(counts)], **more)


def find_jobs(network: Network, recorded_state: RecordedState | None = None) -> dict[str, ReleaseStep]:
    steps = [
        step
        for step in build(network, recorded_state and recorded_state.after(network)).steps
        if isinstance(step, ReleaseStep)
    ]
    return {f"{step.organization}/{step.release}": step for step in steps if step.chart == membership_chart.CHART}


def is_awaited(job: ReleaseStep) -> bool:
    """Return whether a deployment waits for the Job, instead of leaving it to finish later."""
    return not job.later


def test_validators_of_the_genesis_need_no_jobs() -> None:
    assert find_jobs(consortium(4, 0, access="public")) == {}


def test_organization_without_validators_gets_an_admission_job_but_no_announcement_job() -> None:
    announcements = {"mint/announce-validators", "buyer/announce-validators"}
    jobs = find_jobs(consortium(2, 2, 0, access="public"))
    assert set(jobs) == announcements | {f"{name}/admit-validators" for name in NAMES}


def test_only_a_joining_organization_waits_for_the_ledger_to_sync_before_its_announcement() -> None:
    jobs = find_jobs(consortium(2, 2))
    seconds_to_wait_for_sync = {name: job.waits_up_to for name, job in jobs.items()}
    assert seconds_to_wait_for_sync["buyer/announce-validators"] > 0
    assert seconds_to_wait_for_sync["mint/announce-validators"] == 0


def test_only_config_maps_leave_a_cluster() -> None:
    plan = build(consortium(2, 1, 1, platform={"node_allowlist": True}))
    assert {step.source.kind for step in plan.steps if isinstance(step, HandoffStep)} == {"ConfigMap"}


def test_operator_does_not_wait_for_the_votes_that_admit_its_validators() -> None:
    network = seen_by(consortium(2, 2), ["buyer"])
    assert set(awaited_steps(build(network).steps)) == {"east/mint-bes/admit-nodes"}
    assert not is_awaited(find_jobs(network)["buyer/admit-validators"])


def test_early_announcement_is_no_edit_of_a_running_network() -> None:
    alone = find_jobs(consortium(2, 2))["buyer/announce-validators"]
    early = find_jobs(seen_by(consortium(2, 2), ["buyer"]))["buyer/announce-validators"]
    assert early.values["environment"]["IS_EARLY"] and "IS_EARLY" not in alone.values["environment"]
    assert digest_plan(early) == digest_plan(alone)


def test_former_validators_keep_voting_after_a_restart_of_bevel_tui() -> None:
    shrunk = consortium(2, 0)
    recorded_state = RecordedState.of(consortium(2, 2)).after(shrunk)
    reloaded_state = of_data(to_data(recorded_state), recorded_state.applied)
    voter_urls = find_jobs(shrunk, reloaded_state)["buyer/admit-validators"].values["environment"]["URLS"]
    assert "validator-buyer-2" in voter_urls


@pytest.mark.parametrize(
    ("counts", "is_refused"),
    [
        pytest.param((2, 2), True, id="half-leaves"),
        pytest.param((3, 1), False, id="minority-leaves"),
        pytest.param((2, 0), False, id="no-validator-leaves"),
    ],
)
def test_an_organization_leaves_only_if_a_majority_stays(counts: tuple[int, int], is_refused: bool) -> None:
    without_buyer = consortium(counts[0])
    effects = list_effects(RecordedState.of(consortium(*counts)), without_buyer)
    assert [effect.kind for effect in effects] == (["risk"] if is_refused else [])


@pytest.mark.parametrize(
    ("counts", "critical"),
    [
        pytest.param((4, 0), {"east"}, id="validators-4-0"),
        pytest.param((2, 2), {"east", "west"}, id="validators-2-2"),
        pytest.param((2, 1, 1), {"east"}, id="validators-2-1-1"),
        pytest.param((2, 2, 2), set(), id="validators-2-2-2"),
    ],
)
def test_the_plan_names_clusters_that_the_ledger_needs(counts: tuple[int, ...], critical: set[str]) -> None:
    (note,) = describe_cluster_loss(consortium(*counts))
    assert note in build(consortium(*counts)).notes
    assert {cluster["name"] for cluster in CLUSTERS if cluster["name"] in note} == critical


@pytest.mark.skipif(not (shutil.which("jq") and shutil.which("curl")), reason="needs jq and curl")
async def test_admission_script_votes_only_for_announced_validators_that_are_in_the_preset(tmp_path: Path) -> None:
    # The preset has `own`, `new` and `others`. `gone` has left it, and `unplanned` was never in it.
    own, new, gone = describe_node("own", "a1"), describe_node("new", "b2"), describe_node("gone", "c3")
    # `disguised` announces the key of `own` under a name that is not in the preset, which must not get `own` voted out.
    unplanned, disguised = describe_node("extra", "d4"), {**own, "name": "former"}
    validators, votes = {own["address"], gone["address"]}, {}
    others = [describe_node(f"other{number}", f"e{number}") for number in range(6)]
    validators.update(other["address"] for other in others)
    dialled = []

    async def handle_rpc(request: web.Request) -> web.Response:
        body = await request.json()
        if isinstance(body, dict):
            return web.json_response({"result": sorted(validators)})
        if request.content_length > 2048:  # as on Besu's socket
            return web.json_response({"id": None, "error": {"code": -32700, "message": "Parse error"}})
        dialled.extend(call["params"][0] for call in body if call["method"] == "admin_addPeer")
        # Reject one peer twice, so that the script has to retry.
        if body[0]["params"] == [others[0]["enode"]] and dialled.count(others[0]["enode"]) < 3:
            return web.json_response([{"id": 0, "error": {"code": -32000, "message": "P2P network is not running"}}])
        for address, joins in (call["params"] for call in body if call["method"] == "vote"):
            votes[address] = joins
            (validators.add if joins else validators.discard)(address)
        return web.json_response([])

    def write_config_map(name: str, key: str, content: object) -> None:
        (tmp_path / name).write_text(json.dumps({"metadata": {"name": name}, "data": {key: json.dumps(content)}}))

    write_config_map(
        "besu-peers", "static-nodes.json", [own["enode"], gone["enode"], "enode://member@member.test:15011"]
    )
    write_config_map("known", "nodes.json", [own, gone])
    (tmp_path / "kubectl").write_text(KUBECTL)
    (tmp_path / "kubectl").chmod(0o755)
    (tmp_path / "sleep").symlink_to(shutil.which("true"))
    application = web.Application()
    application.router.add_post("/", handle_rpc)
    async with TestServer(application) as node:
        environment = {
            "PATH": f"{tmp_path}:{os.environ['PATH']}",
            "SOURCES": json.dumps(
                [
                    {"variable": "A", "hosts": {"new": "new.test"}},
                    {"variable": "B", "hosts": {one["name"]: f"{one['name']}.test" for one in (own, *others)}},
                ]
            ),
            "A": json.dumps([disguised, new, unplanned]),
            "B": json.dumps([own, *others]),
            "KNOWN": "known",
            "URLS": str(node.make_url("/")),
            "LIST_METHOD": "list",
            "VOTE_METHOD": "vote",
        }
        script = Path(membership_chart.__file__).with_name("admit_nodes.sh")
        process = await asyncio.create_subprocess_exec(
            "bash", script, cwd=tmp_path, env=environment, stdout=subprocess.DEVNULL
        )
        assert await process.wait() == 0
    # True is a vote to add a validator, and False a vote to remove it.
    assert all(votes.pop(other["address"]) for other in others)
    assert votes == {own["address"]: True, new["address"]: True, gone["address"]: False, unplanned["address"]: False}
    peers = json.loads(json.loads((tmp_path / "besu-peers").read_text())["data"]["static-nodes.json"])
    assert set(peers) == {*dialled, "enode://member@member.test:15011"}
    assert set(dialled) == {one["enode"] for one in (own, new, *others)}


def test_the_way_back_from_a_lost_cluster_does_not_vote_its_validator_out():
    whole, smaller = consortium(2, 1, 1), consortium(2, 1)
    running = RecordedState.of(whole).settle({}, "complete")
    removed = observe(running, smaller).after(smaller).settle({}, "complete")
    assert removed.ledger.absent_leavers
    assert "leaver-is-stopped" not in {effect.code for effect in list_effects(removed, whole)}
