"""The preview and the summary of a deployment list the same changes."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui import api
from bevel_tui.sandbox.faults.inject import activate_fault
from bevel_tui.views.deployment.run_changes import list_row_states
from bevel_tui.views.state import RunView
from tests.deployed import HELM_PROCESSES, with_deployed_copy
from tests.sequences.changes import edit_network


async def deploy_as_previewed(network, options):
    """Return each row with its state after the run."""
    preview = await api.preview(network, options)
    options = replace(options, shown=preview.shown, check=False, helm_processes=HELM_PROCESSES)
    view = RunView.of([event async for event in api.deploy(network, options)])
    assert view.changes == preview.rows
    return list_row_states(view)


@pytest.mark.repeated
@with_deployed_copy("fabric-one-cluster")
async def test_two_edits_are_two_rows(deployed):
    first = list_row_states(RunView.of(deployed.events))
    assert [(row.sign, row.subject, state) for row, state in first] == [
        ("+", "organization supplychain", "done"),
        ("+", "organization carrier", "done"),
        ("+", "channel allchannel", "done"),
        ("+", "gateway", "done"),
    ]
    edited = edit_network(deployed.network, {"organization.fabric.peers": 2, "channel.batch.timeout": "3s"})
    rows = await deploy_as_previewed(edited, deployed.options)
    assert [(row.sign, row.subject, row.old, row.new, row.restarts, state) for row, state in rows] == [
        ("+", "carrier/peer1", "", "", None, "done"),
        ("~", "channel allchannel: batch timeout", "500ms", "3s", (), "done"),
    ]
    smaller = edit_network(edited, {"organization.fabric.peers": 1})
    (removal,) = (await api.preview(smaller, deployed.options)).rows
    assert (removal.sign, removal.subject, removal.data) == ("-", "carrier/peer1", "deleted")


@pytest.mark.repeated
@with_deployed_copy("besu-two-clusters")
async def test_a_failed_upgrade_is_not_claimed_and_can_be_taken_back(deployed):
    await activate_fault(deployed.sandbox.runtime.world, deployed.sandbox.clusters, "image-missing:*:26.11.99")
    network = edit_network(deployed.network, {"probe.pods": False})  # or else the upgrade does not begin
    missing = edit_network(network, {"platform.version": "26.11.99"})
    rows = await deploy_as_previewed(missing, deployed.options)
    ((upgrade, state),) = (each for each in rows if "probe" not in each[0].subject)
    assert (upgrade.subject, upgrade.new, state) == ("Besu: version", "26.11.99", "not finished")
    rows = await deploy_as_previewed(network, deployed.options)
    ((rollback, state),) = (each for each in rows if "probe" not in each[0].subject)
    assert (rollback.old, rollback.new, state) == (upgrade.new, upgrade.old, "done")


@pytest.mark.repeated
@with_deployed_copy("besu-two-clusters")
async def test_a_stopped_network_resumes_with_its_data(deployed):
    assert [event async for event in api.destroy(deployed.network, deployed.options)][-1].outcome == "ok"
    rows = await deploy_as_previewed(deployed.network, deployed.options)
    assert {row.sign for row, _ in rows} == {"~"}
    assert [row.subject for row, _ in rows if row.data == "reused"] == [
        "organization supplychain",
        "organization carrier",
    ]
