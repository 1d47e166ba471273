"""For one broken network, `check`, `status`, `diagnose`, the dashboard and `deploy` give the same cause and the same fix."""

import asyncio
import json
import re

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.plan.observed.stored_records import inventory_ref
from bevel_tui.records.errors import ExitCode
from bevel_tui.records.link_tests import LINK_TEST
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.faults.inject import activate_fault
from bevel_tui.views.board.run_causes import list_run_causes
from bevel_tui.views.local_findings import adapt_findings
from bevel_tui.views.situation.evaluate import evaluate_situations
from bevel_tui.views.state import RunView
from tests.deployed import with_deployed_copy
from tests.faults.first_runs import set_pod_faults
from tests.marks import repeated
from tests.sequences.shell import Shell

PRESET = "fabric-two-clusters"
WEST = "bevel-west"
GATEWAY = ObjectRef("v1", "Service", "haproxy-ingress", "ingress-controller")
RULE = "TCP 80, 443 from west (127.102.2.1, 127.102.2.2 and 127.102.2.3) to east (127.101.1.1)"


def get_client(deployed):
    return deployed.sandbox.runtime.world.sites[WEST].client


async def run(deployed, command):
    line = f"bevel-tui {command} {PRESET} --kubeconfig {deployed.sandbox.kubeconfig}"
    return await Shell(asyncio.get_running_loop()).run(line)


async def block_link(deployed):
    return await activate_fault(deployed.sandbox.runtime.world, {}, f"one-way:{WEST}")


async def misdirect_name(deployed):
    await set_pod_faults(deployed, WEST, names="*.east.example.test 127.0.0.1")


async def delete_gateway(deployed):
    await get_client(deployed).delete(GATEWAY)


async def change_selector(deployed):
    service = ObjectRef("v1", "Service", "peer0", "carrier-net")
    await get_client(deployed).patch(service, {"spec": {"selector": {"app": "nope"}}})


def describe(code, sentence, remedy):
    """Leave out the ages, which grow from one command to the next."""
    return code, re.sub(r" \(tested [^)]*\)|, (a moment|[\w ]+) ago", "", sentence), remedy


async def read_causes(deployed, command):
    document = json.loads((await run(deployed, f"{command} -o json")).output)
    return [describe(one["code"], one["summary"], one["remedy"]) for one in document["causes"]]


async def read_dashboard_causes(deployed):
    kubeconfig = str(deployed.sandbox.kubeconfig)
    async with api.watch([deployed.network], kubeconfig=kubeconfig) as watching:
        await watching.probe()
        await watching.compare(30)
        snapshot = watching.now()
    (situation,) = evaluate_situations(snapshot, adapt_findings(api.diagnose(snapshot), snapshot)).values()
    causes = (chain.cause for chain in situation.chains if chain.cause)
    return [describe(one.finding.code, one.sentence, one.finding.remedy) for one in causes]


@pytest.mark.parametrize(
    ("break_network", "code"),
    [
        (block_link, "NET-LINK"),
        repeated(misdirect_name, "NET-LINK"),
        (delete_gateway, "HELM-GONE"),
        repeated(change_selector, "CHANGED"),
    ],
)
@with_deployed_copy(PRESET)
async def test_every_command_gives_the_same_cause_and_fix(deployed, break_network, code):
    await break_network(deployed)
    await asyncio.sleep(90)
    headline = (await run(deployed, "check --from clusters")).output.splitlines()[0]
    assert not headline.startswith("✓"), headline

    (cause,) = await read_causes(deployed, "check")
    assert cause[0] == code
    assert await read_causes(deployed, "status") == [cause]
    assert await read_causes(deployed, "diagnose") == [cause]
    assert await read_dashboard_causes(deployed) == [cause]
    assert break_network is not block_link or cause[2].splitlines()[1:] == [RULE]

    network = deployed.network.model_copy(update={"probe": deployed.network.probe.model_copy(update={"retry": 0.0})})
    view = RunView.of([event async for event in api.deploy(network, deployed.options)])
    if code == "NET-LINK":
        assert [(one.problem.code, one.problem.cause, one.problem.remedy) for one in list_run_causes(view)] == [cause]
    else:  # the fix is a deployment
        assert (view.finished.exit_code, await read_causes(deployed, "status")) == (ExitCode.OK, [])


@with_deployed_copy(PRESET)
async def test_link_test_is_stored_in_the_clusters_and_is_no_change(deployed):
    await asyncio.sleep(300)
    output = (await run(deployed, "status")).output
    assert "The links were tested 5 min ago." in output
    assert re.findall(r"^  (east|west) +\S+ +● +● +(\S)", output, re.MULTILINE) == [("east", "●"), ("west", "●")]

    inventory = await get_client(deployed).get(inventory_ref(PRESET))
    assert (await run(deployed, "plan --exit-code")).code == ExitCode.OK
    assert "Nothing was changed." in (await run(deployed, "deploy --yes")).output
    assert await get_client(deployed).get(inventory_ref(PRESET)) == inventory

    assert (await run(deployed, "destroy --yes")).code == ExitCode.OK
    assert LINK_TEST in json.dumps(inventory)
    assert LINK_TEST not in json.dumps(await get_client(deployed).list("v1", "ConfigMap", "bevel-tui"))


@with_deployed_copy(PRESET)
async def test_check_needs_no_right_to_store_its_result(deployed, monkeypatch):
    refused = []
    patch = KubeClient.patch

    async def refuse_inventory(client, ref, *arguments, **options):
        if ref == inventory_ref(PRESET):
            refused.append(client.context)
            raise ApiError(403, "Forbidden", "cannot patch configmaps")
        return await patch(client, ref, *arguments, **options)

    monkeypatch.setattr(KubeClient, "patch", refuse_inventory)
    assert ((await run(deployed, "check")).code, len(refused)) == (ExitCode.OK, 2)
