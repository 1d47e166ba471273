"""Declarations of fields: what presets can say, the wizard can ask, and typed text becomes what was meant."""

from __future__ import annotations

from typing import Any

import pytest

from bevel_tui import api
from bevel_tui.network import schema
from bevel_tui.network.wizard import questions as sections
from bevel_tui.network.wizard.answers import SWITCH, Draft
from bevel_tui.network.wizard.fields import Field, field
from bevel_tui.platforms.registry import PLATFORMS


def asked(platform: str, gateway: str | None = None) -> list[Field]:
    draft = Draft()
    draft.pick(["a", "b"])
    draft.set(("platform", "type"), platform)
    if gateway:
        draft.set(("gateway", "type"), gateway)
    for switch, value in (("keys", "vault"), ("images", "private"), ("charts", "path"), ("gateway-charts", "oci")):
        draft.set((SWITCH, switch), value)
    draft.set((SWITCH, "edge", 0), "existing")
    draft.set(("dns", "mode"), "rfc2136")
    return [f for s in sections.SECTIONS.values() for g in s.groups(draft) for f in g.fields]


@pytest.mark.parametrize("platform", PLATFORMS)
def test_every_field_says_what_it_is(platform: str) -> None:
    found = asked(platform)
    assert len({f.id for f in found}) >= len({f.path for f in found}) - 2  # the domain is asked at two places
    for made in found:
        assert made.label and made.help
        assert made.id.replace("-", "").isalnum()


def test_every_scalar_setting_of_every_platform_is_asked() -> None:
    for platform in PLATFORMS:
        paths = {f.path for f in asked(platform)}
        node = next(n for n in schema.at(("platform",)) if n["properties"]["type"]["const"] == platform)
        for name in node["properties"]:
            # a new network always gets short names
            if name not in (
                "channels",
                "chaincodes",
                "external_organizations",
                "cordapps",
                "accounts",
                "service_names",
            ):
                assert ("platform", name) in paths, (platform, name)


def test_field_takes_label_choices_and_default_from_the_model() -> None:
    consensus = field(("platform", "consensus"), "quorum")
    assert (consensus.kind, consensus.choices, consensus.default) == ("choice", ("qbft", "ibft", "raft"), "qbft")
    assert field(("platform", "consensus"), "besu").choices == ("qbft", "ibft2", "clique")
    assert field(("clusters", 0, "domain")).example == "east.example.com"
    assert "facts" not in consensus.help
    with pytest.raises(KeyError):
        field(("clusters", 0, "nonsense"))


def test_every_switch_explains_each_of_its_choices() -> None:
    switches = [f for f in asked("besu") if f.path[0] == SWITCH or f.path == ("dns", "mode")]
    choices = [*switches, field(("dns", "mode")), field(("pods", "size")), field(("platform", "consensus"), "besu")]
    assert all(
        each.describe(value).help or each.describe(value).title == "No" for each in choices for value in each.choices
    )


@pytest.mark.parametrize(
    ("kind", "text", "value"),
    [
        ("text", " a b ", "a b"),
        ("text", "", None),
        ("number", "12", 12),
        ("number", "-3", -3),
        ("number", "twelve", "twelve"),
        ("number", "٣", "٣"),
        ("flag", "yes", True),
        ("flag", "N", False),
        ("flag", "perhaps", "perhaps"),
        ("secret", "env:TOKEN", {"env": "TOKEN"}),
        ("secret", "file:~/token", {"file": "~/token"}),
        ("secret", "hunter2", "hunter2"),
        ("secret", "env:", "env:"),
        ("list", "a, b,,c", ["a", "b", "c"]),
        ("map", "a=1, b = x=y", {"a": "1", "b": "x=y"}),
        ("map", "a", "a"),
    ],
)
def test_typed_text(kind: Any, text: str, value: object) -> None:
    made = Field(("x",), "X", kind, "")
    assert made.read(text) == value
    if value is not None and not isinstance(value, str):
        assert made.read(made.show(value)) == value


@pytest.mark.parametrize("preset", ["besu-two-clusters", "fabric-chaincode", "fabric-multi-orderer"])
def test_only_what_no_question_asks_for_is_named(preset: str) -> None:
    draft = Draft.of(api.load(preset))
    assert sections.unasked(draft) == ()
    draft.set(("placement", "tolerations"), [{"key": "ledger"}])
    assert sections.unasked(draft) == ("placement.tolerations",)
