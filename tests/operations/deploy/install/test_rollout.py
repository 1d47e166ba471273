"""A change that has broken one node reaches no other."""

import asyncio

import pytest

from bevel_tui.operations.connections import open_clusters
from bevel_tui.plan.build import build
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import STEP_AWAITED
from bevel_tui.records.labels import RENEWING, WORKED_WITH
from bevel_tui.records.steps import ObjectRef
from bevel_tui.renewal.failed_restarts import RenewalRestarts
from bevel_tui.sandbox.faults.inject import activate_fault
from bevel_tui.views.deployment.next_steps import after
from bevel_tui.views.deployment.run_problems import list_run_problems
from bevel_tui.views.state import RunView
from tests.deployed import with_deployed_copy
from tests.operations.deploy.absence.outages import TRADE, deploy, edit, expect_refusal

pytestmark = pytest.mark.timeout(600)

MISTYPED = ("platform.version", "26.11.99")
WITHOUT_PODS = ("probe", {"pods": False})
LABEL = ("pods", {"labels": {"team": "ledger"}})
FIRST = "besu-node-validator-1"


async def inject(deployed, fault):
    return await activate_fault(deployed.sandbox.runtime.world, deployed.sandbox.clusters, fault)


def list_objects(deployed, kind):
    return [obj for site in deployed.sandbox.runtime.world.sites.values() for obj in site.view.all(kind, None)]


def list_down(deployed):
    sets = list_objects(deployed, "StatefulSet")
    return sorted(obj["metadata"]["name"] for obj in sets if not obj["status"].get("readyReplicas"))


def list_applied(events):
    return [event.release for event in events if event.type == "release-applied"]


def list_notice_codes(events):
    return [event.code for event in events if event.type == "notice"]


async def list_labelled(deployed, label):
    """Return the releases whose deployed revisions have the label."""
    clients = [site.client for site in deployed.sandbox.runtime.world.sites.values()]
    records = [one for client in clients for one in await client.list("v1", "Secret", None, labels="status=deployed")]
    return [one["metadata"]["labels"]["name"] for one in records if one["metadata"]["labels"].get(label)]


@with_deployed_copy("besu-two-clusters")
async def test_a_failed_upgrade_stays_on_one_node_until_it_is_undone(deployed):
    await inject(deployed, "image-missing:*:26.11.99")
    mistyped = edit(deployed.network, MISTYPED, WITHOUT_PODS)
    assert "image-untested" in list_notice_codes(await deploy(deployed, mistyped, check=False))

    view = RunView()
    for event in await deploy(deployed, edit(mistyped, LABEL)):
        view.apply(event)
    assert [step.label for step in view.list_steps("failed") if step.code == STEP_AWAITED] == ["validator-2"]
    assert [problem.code for problem in list_run_problems(view)] == ["POD-IMG-NOTFOUND"]
    advice = after(view.finished, "net.yaml", is_change_held=view.is_change_held())
    assert [(step.command.split()[1], step.needs_purpose) for step in advice] == [
        ("diagnose", False),
        ("deploy", True),
        ("rollback", True),
    ]

    assert (await expect_refusal(deployed, mistyped, "carrier")).exit_code == 2
    assert (list_down(deployed), await list_labelled(deployed, WORKED_WITH)) == ([FIRST], ["validator-1"])

    events = await deploy(deployed, edit(deployed.network, LABEL), check=False)
    assert (events[-1].exit_code, list_applied(events)[0], list_down(deployed)) == (0, "validator-1", [])
    assert await list_labelled(deployed, WORKED_WITH) == []


@with_deployed_copy(TRADE)
async def test_a_renewal_restarts_no_node_while_one_that_it_has_broken_is_down(deployed):
    network, pod = deployed.network, ObjectRef("v1", "Pod", "fabric-peernode-peer0-0", "maker-net")
    async with open_clusters(network, ["east", "west"], deployed.options.kubeconfig) as clusters:
        restarts = RenewalRestarts(build(network).steps, clusters)
        heal = await inject(deployed, f"crash:{pod.name}")
        with pytest.raises(BevelError, match="has not returned"):
            async with restarts.guard("east/maker-net/peer0"):
                await deployed.sandbox.runtime.world.sites[network.cluster("east").context].client.delete(pod)
                await asyncio.sleep(30)
                raise BevelError(Code.STEP_FAILED, "The peer has not returned.")

        with pytest.raises(BevelError) as refused:
            async with restarts.guard("west/carrier-net/peer0"):
                pass
        assert refused.value.message == (
            "maker/peer0 has not worked since a renewal restarted it, so no other node is restarted."
        )

        await heal()
        await asyncio.sleep(120)
        async with restarts.guard("west/carrier-net/peer0"):
            pass
    assert await list_labelled(deployed, RENEWING) == []
