"""Three operators upgrade a chaincode without bundles and without a failed write, while one of them is away."""

import asyncio
from contextlib import asynccontextmanager
from dataclasses import replace

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.network.ownership import seen_by
from bevel_tui.records.contracts import ContractSource
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef
from tests.deployed import with_deployed_copy
from tests.operations.deploy.absence.outages import TRADE
from tests.operations.deploy.chaincode_sources import GO, write_preset
from tests.operations.deploy.chaincodes.clients import EVERYONE, keep_writing, list_codes, with_version


@asynccontextmanager
async def separate_operators(deployed):
    """Give each organization its own operator, who never imports a bundle. Yield their clients."""
    async with keep_writing(deployed.sandbox, deployed.options) as clients:
        for name in sorted(EVERYONE):
            await clients.deploy_successfully(deployed.network, name, set_owner=True, check=False)
        yield clients


async def deploy_together(clients, network, *names):
    await asyncio.gather(*(clients.deploy_successfully(network, name, check=False) for name in names))


async def wait_for_votes(clients, votes):
    async with asyncio.timeout(300):
        while clients.read_votes() != votes:
            await asyncio.sleep(1)
    await asyncio.sleep(15)


def is_waiting_for_approvals(event):
    return event.type == "step-waiting" and event.operators is not None


def list_changes(events):
    return [
        event.step
        for event in events
        if event.type == "step-finished" and (event.kind, event.outcome) == ("release", "ok")
    ]


@with_deployed_copy(TRADE)
async def test_a_majority_upgrades_without_the_founder_who_later_skips_a_version(deployed):
    first = deployed.network
    async with separate_operators(deployed) as clients:
        waiting = asyncio.create_task(deploy_together(clients, with_version(first, "2"), "bank"))
        await wait_for_votes(clients, {"bank": "2"})
        assert clients.read_definition() == ("1", 1, EVERYONE)
        await clients.deploy_successfully(with_version(first, "2"), "carrier")
        await waiting
        assert clients.read_definition() == ("2", 2, {"carrier", "bank"})
        assert clients.list_servers() == {"maker": {"cc-assets"}, "carrier": {"cc-assets--2"}, "bank": {"cc-assets--2"}}

        nightly = await clients.deploy(first, "maker")
        assert (list_changes(nightly), clients.read_votes()) == ([], {})
        assert (nightly[-1].exit_code, "setting-differs" in list_codes(nightly)) == (0, True)
        state, diagnosis = await clients.read_status(first, "maker")
        assert (state.name, [root.code for root in diagnosis.roots]) == ("degraded", ["FAB-NOT-APPROVED"])
        assert (await clients.read_status(first, "bank"))[0].name == "running"

        await deploy_together(clients, with_version(first, "3"), "carrier", "bank")
        events = await clients.deploy(with_version(first, "3"), "maker")
        assert (events[-1].exit_code, "definition-approved" in list_codes(events)) == (0, True)
        assert clients.read_definition() == ("3", 3, EVERYONE)
        assert clients.list_servers() == {name: {"cc-assets--3"} for name in EVERYONE}


@with_deployed_copy(TRADE)
async def test_an_operator_abandons_an_upgrade_that_the_others_have_not_approved(deployed):
    async with separate_operators(deployed) as clients:
        second = with_version(deployed.network, "2")
        events = await clients.deploy(second, "carrier", until=is_waiting_for_approvals)
        assert (events[-1].outcome, clients.read_votes()) == ("interrupted", {"carrier": "2"})
        assert (await clients.read_status(second, "carrier"))[0].name == "awaiting"
        await deploy_together(clients, deployed.network, "carrier")
        assert (clients.read_definition(), clients.read_votes()) == (("1", 1, EVERYONE), {"carrier": "1"})
        assert clients.list_servers() == {name: {"cc-assets"} for name in EVERYONE}


@with_deployed_copy(TRADE)
async def test_deploying_a_contract_names_the_missing_approvals_if_it_may_not_wait(deployed, tmp_path):
    write_preset(tmp_path, GO)
    source = ContractSource(path=tmp_path / "code", name="stock", registry="carrier.example.test/trade")
    options = replace(deployed.options, waits_for_others=False)
    async with separate_operators(deployed):
        with pytest.raises(BevelError) as raised:
            await api.deploy_contract(seen_by(deployed.network, ["carrier"]), source, options)
    assert raised.value.code == Code.OPERATOR_AWAITED
    assert raised.value.details == ("waiting for bank and maker (approval of chaincode stock)",)


@with_deployed_copy(TRADE)
async def test_a_deleted_job_does_not_count_as_a_commit(deployed):
    second = with_version(deployed.network, "2")
    async with separate_operators(deployed) as clients:
        await clients.deploy(second, "carrier", until=is_waiting_for_approvals)
        async with await KubeClient.connect("bevel-west", deployed.options.kubeconfig) as client:
            for job in map(KubeObject, await client.list("batch/v1", "Job", "carrier-net")):
                if job.name.startswith("commitcc-"):
                    await client.delete(ObjectRef("batch/v1", "Job", job.name, "carrier-net"))
        await clients.deploy(second, "carrier", until=is_waiting_for_approvals, check=False)
        assert clients.list_servers()["carrier"] == {"cc-assets", "cc-assets--2"}
        await deploy_together(clients, second, "carrier", "bank")
        assert clients.read_definition() == ("2", 2, {"carrier", "bank"})


@with_deployed_copy(TRADE)
async def test_after_a_rollback_an_unchanged_preset_approves_the_new_sequence(deployed):
    async with separate_operators(deployed) as clients:
        await deploy_together(clients, with_version(deployed.network, "2"), "maker", "carrier")
        await deploy_together(clients, deployed.network, "maker", "carrier")
        assert clients.read_definition() == ("1", 3, {"maker", "carrier"})
        assert await clients.deploy_successfully(deployed.network, "bank", check=False) == {"approve-assets"}
        assert (clients.read_definition(), clients.read_votes()) == (("1", 3, EVERYONE), {})
