"""The presets that ship with bevel-tui: their descriptions, and their effect on running networks."""

from __future__ import annotations

import pytest

from bevel_tui.network import shipped
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.load import load, parse
from bevel_tui.platforms.registry import PLATFORMS


def test_preset_description_is_the_first_comment_sentence() -> None:
    assert shipped.about("besu-two-clusters") == (
        "A Besu network over two Kubernetes clusters behind Emissary-ingress; for a new network, we recommend "
        "besu-haproxy."
    )


@pytest.mark.parametrize("name", shipped.names())
def test_preset_with_another_gateway_names_the_recommended_one(name: str) -> None:
    network = load(name)
    recommended = PLATFORMS[network.platform.type].list_gateways()[0]
    assert network.gateway.type in (recommended, "none") or recommended in shipped.about(name)


@pytest.mark.parametrize("name", shipped.names())
def test_every_preset_has_a_description(name: str) -> None:
    description = shipped.about(name)
    assert description.endswith(".") and len(description) > 20
    assert "$schema" not in description


def test_describing_an_unknown_preset_raises_key_error() -> None:
    with pytest.raises(KeyError):
        shipped.about("no-such-preset")


def test_reading_an_unknown_preset_returns_none() -> None:
    assert shipped.read("no-such-preset") is None


@pytest.mark.parametrize("name", ["besu-one-cluster", "besu-consortium", "fabric-multi-orderer"])
def test_running_networks_keep_the_block_settings_they_have(name: str) -> None:
    """The shipped preset has gained block settings since the old network was deployed from it."""
    old_network = resolve_defaults(parse(shipped.remove_new_settings(shipped.read(name).decode())))
    new_network = resolve_defaults(load(name))
    assert new_network.platform != old_network.platform
    for running in (old_network, new_network):
        assert resolve_defaults(load(name), running).platform == running.platform
