"""What separate operators plan for batch settings, and what they read from a channel's configuration."""

from __future__ import annotations

import json
from dataclasses import replace

import pytest

from bevel_tui.network.changes.history import RecordedState, of_data, to_data
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.ownership import seen_by
from bevel_tui.platforms.common.permanent_facts import Installed
from bevel_tui.platforms.fabric.configuration import channel_settings
from bevel_tui.platforms.fabric.configuration.channel_settings import CONSENTERS, ChannelConfig, ChannelSetting
from bevel_tui.platforms.fabric.configuration.update_results import has_result
from bevel_tui.platforms.fabric.steps import network_changes, planner
from bevel_tui.records.steps import ReleaseStep
from tests.network.documents import FABRIC, build_network


def with_timeout(timeout, operators=("supplychain",)):
    network = build_network(FABRIC, ("platform.channels", [{"name": "orders", "batch": {"timeout": timeout}}]))
    return resolve_defaults(seen_by(network, operators))


def locate_batches(steps):
    """Return the timeout in the genesis block, and whether an update sets one."""
    releases = [step for step in steps if isinstance(step, ReleaseStep)]
    (channel,) = next(step for step in releases if step.release == "genesis").values["channels"]
    return channel.get("batch", {}).get("timeout"), any("batch" in step.values.get("update", ()) for step in releases)


def plan_after(state, network):
    return locate_batches(network_changes.steps(network, of_data(to_data(state), state.applied).after(network), {}))


def test_only_several_operators_put_batch_settings_into_the_genesis_block():
    shared = with_timeout("1s")
    alone = with_timeout("1s", [organization.name for organization in shared.organizations])
    assert locate_batches(planner.steps(shared)) == plan_after(RecordedState.of(shared), shared) == ("1s", False)
    assert locate_batches(planner.steps(alone)) == plan_after(RecordedState.of(alone), shared) == (None, True)


def test_a_return_to_the_first_settings_takes_an_update_unless_this_operator_never_signed_the_edit():
    first = with_timeout("1s")
    edited = RecordedState.of(first).after(with_timeout("3s"))
    signed = {"update": Installed("done", {"update": {"channel": "orders", "batch": "{}"}})}
    assert plan_after(edited, with_timeout("3s"))[1]
    assert plan_after(edited.settle({}, "complete"), first)[1]
    assert plan_after(edited.settle(signed), first)[1]
    assert not plan_after(edited.settle({}), first)[1]


def build_config():
    lists = {
        CONSENTERS: ("orderer1.a:443", "orderer2.a:443", "orderer1.b:443"),
        "Orderer/a/Endpoints": ("orderer1.a:443",),
        "Orderer/b/Endpoints": ("orderer1.b:443",),
        "Application/a/AnchorPeers": ("peer0.a:443",),
    }
    blank = ChannelSetting("", "", "", "")
    settings = {key: blank._replace(items=items) for key, items in lists.items()}
    settings[channel_settings.BATCH_TIMEOUT] = blank._replace(value="1m0s")
    return replace(ChannelConfig(1), settings=settings, msps={"Application": ["a"], "Orderer": ["a", "b"]})


def with_anchor(host):
    path = ["groups", "Application", "groups", "a", "values", "AnchorPeers"]
    return {"path": json.dumps(path), "addresses": json.dumps({"anchor_peers": [{"host": host, "port": 443}]})}


def with_batch(timeout):
    return {"batch": json.dumps({"BatchTimeout": {"value": {"timeout": timeout}}})}


@pytest.mark.parametrize(
    ("applied", "unapplied"),
    [
        ({"joins": True}, {"member": "b", "joins": True}),
        ({"member": "b"}, {}),
        ({"member": "b", "joins": True, "admission": True}, {"member": "c", "joins": True, "admission": True}),
        ({"orderer": "orderer2.a:443"}, {"orderer": "orderer3.a:443"}),
        ({"leaver": "orderer3"}, {"leaver": "orderer2"}),
        ({"endpoints": True, "orderers": ["orderer1.a:443"]}, {"endpoints": True, "orderers": []}),
        (with_anchor("peer0.a"), with_anchor("peer1.a")),
        (with_batch("1m"), with_batch("1s")),
    ],
)
def test_the_configuration_tells_whether_an_update_is_applied(applied, unapplied):
    defaults = {"member": "a", "joins": False}
    assert has_result(defaults | applied, build_config())
    assert not has_result(defaults | unapplied, build_config())
