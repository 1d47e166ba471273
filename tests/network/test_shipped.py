"""Shipped presets say themselves what they are for."""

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
def test_every_preset_tells_something(name: str) -> None:
    told = shipped.about(name)
    assert told.endswith(".") and len(told) > 20
    assert "$schema" not in told


def test_what_is_not_shipped_is_told_of_by_nobody() -> None:
    with pytest.raises(KeyError):
        shipped.about("no-such-preset")
    assert shipped.read("no-such-preset") is None


@pytest.mark.parametrize("name", ["besu-one-cluster", "besu-consortium", "fabric-multi-orderer"])
def test_running_networks_keep_the_block_settings_they_have(name: str) -> None:
    earlier = resolve_defaults(parse(shipped.remove_new_settings(shipped.read(name).decode())))
    new = resolve_defaults(load(name))
    assert new.platform != earlier.platform
    assert resolve_defaults(load(name), earlier).platform == earlier.platform
    assert resolve_defaults(load(name), new).platform == new.platform
