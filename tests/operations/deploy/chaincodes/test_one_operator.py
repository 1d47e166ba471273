"""With one operator, no upgrade fails a write, however it ends."""

import asyncio

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.records.objects import Pod
from bevel_tui.sandbox.workloads.active_faults import FaultEffect
from tests.deployed import with_deployed_copy
from tests.operations.deploy.absence.outages import TRADE, edit, expect_refusal, preview
from tests.operations.deploy.chaincodes.clients import EVERYONE, keep_writing, list_codes, with_version


def for_everyone(*servers):
    return {name: set(servers) for name in EVERYONE}


def is_end_of(release):
    return lambda event: event.type == "step-finished" and event.step.endswith(f"/{release}")


@with_deployed_copy(TRADE)
async def test_an_upgrade_and_a_rollback_fail_no_write(deployed):
    async with keep_writing(deployed.sandbox, deployed.options) as clients:
        second = with_version(deployed.network, "1.0")
        await clients.deploy_successfully(second, check=False)
        assert clients.read_definition() == ("1.0", 2, EVERYONE)
        assert clients.list_servers() == for_everyone("cc-assets--1-0")
        assert not (await preview(deployed, second)).changes

        await clients.deploy_successfully(deployed.network)
        assert clients.read_definition() == ("1", 3, EVERYONE)
        assert clients.list_servers() == for_everyone("cc-assets--1")


@with_deployed_copy(TRADE)
async def test_images_that_do_not_start_are_never_approved_and_leave_nothing_behind(deployed):
    async with keep_writing(deployed.sandbox, deployed.options) as clients:
        faults = clients.world.active_faults
        faults.activate("crash", FaultEffect("run", "Error", lines=("panic: no contract",)), "*/cc-assets--2-*")
        faults.activate("pull", FaultEffect("pull", "ErrImagePull", "not found"), "*/assets:3")
        for version in ("2", "3"):
            events = await clients.deploy(with_version(deployed.network, version), check=False)
            findings = [event.finding for event in events if event.type == "finding-raised"]
            assert events[-1].outcome == "failed"
            assert ("POD-CRASH" in {finding.code for finding in findings if finding.terminal}) == (version == "2")
            assert (clients.read_definition(), clients.read_votes()) == (("1", 1, EVERYONE), {})
            state, _ = await clients.read_status(deployed.network)
            assert state.name != "down", state
        assert any("cc-assets--2" in servers for servers in clients.list_servers().values())
        await clients.deploy_successfully(deployed.network, check=False)
        assert (clients.read_definition(), clients.read_votes()) == (("1", 1, EVERYONE), {})
        assert clients.list_servers() == for_everyone("cc-assets")


@with_deployed_copy(TRADE)
async def test_an_interrupted_upgrade_can_be_abandoned_and_then_resumed(deployed):
    second = with_version(deployed.network, "2")
    async with keep_writing(deployed.sandbox, deployed.options) as clients:
        events = await clients.deploy(second, until=is_end_of("approve-assets"), check=False)
        assert events[-1].outcome == "interrupted"
        assert clients.read_definition() == ("1", 1, EVERYONE)
        assert set(clients.read_votes().values()) == {"2"}

        events = await clients.deploy(deployed.network, check=False)
        assert (events[-1].exit_code, "upgrade-abandoned" in list_codes(events)) == (0, True)
        assert clients.read_definition() == ("1", 1, EVERYONE)
        assert set(clients.read_votes().values()) == {"1"}
        assert clients.list_servers() == for_everyone("cc-assets")

        events = await clients.deploy(second, until=is_end_of("commit-assets"), check=False)
        assert events[-1].outcome == "interrupted"
        assert await clients.deploy_successfully(second, check=False) <= {"cc-assets"}
        assert clients.read_definition() == ("2", 2, EVERYONE)
        assert clients.list_servers() == for_everyone("cc-assets--2")


@with_deployed_copy(TRADE)
async def test_a_peer_that_is_added_before_the_first_upgrade_endorses(deployed):
    async with keep_writing(deployed.sandbox, deployed.options) as clients:
        grown = edit(deployed.network, ("organizations.2.fabric.peers", 2))
        changed = await clients.deploy_successfully(grown, check=False)
        assert {name for name in changed if "assets" in name} == {"install-peer1-assets"}
        assert clients.read_definition() == ("1", 1, EVERYONE)


@with_deployed_copy(TRADE)
async def test_a_quota_without_room_for_both_versions_refuses_the_upgrade(deployed):
    async with await KubeClient.connect("bevel-north", deployed.options.kubeconfig) as client:
        pods = [pod for pod in map(Pod, await client.list("v1", "Pod", "bank-net")) if not pod.has_ended]
        metadata = {"name": "tight", "namespace": "bank-net"}
        spec = {"hard": {"pods": str(len(pods))}}
        await client.create({"apiVersion": "v1", "kind": "ResourceQuota", "metadata": metadata, "spec": spec})
    await asyncio.sleep(10)
    refusal = await expect_refusal(deployed, with_version(deployed.network, "2"))
    assert (
        "Without room for both, a pause is unavoidable: deploy the preset without the chaincode, which stops its "
        "calls, and then with the new version."
    ) in repr(refusal)
