"""What must hold of a network that was adopted on real control planes."""

from __future__ import annotations

import asyncio
import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import click
import yaml
from textual.widgets import Button, OptionList

from bevel_tui import api
from bevel_tui.cli.import_network import describe_running
from bevel_tui.network.load import load
from bevel_tui.network.model import Network
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.wizard.session import Setup
from bevel_tui.ui.wizard.start import StartScreen
from tests.control_plane.helm_user import ControlPlaneUser, describe_network
from tests.control_plane.planes import ControlPlane
from tests.interop.adoption.adopted_network import Operator


@dataclass(frozen=True, kw_only=True)
class ExpectedAdoption:
    """`unknown`: fields that the clusters do not tell. `joins`: the organization that is added after the adoption, and
    `installs` some of its releases. `fails`: checks that the charts' network does not pass."""

    namespaces: Sequence[str]
    unknown: Sequence[str] = ()
    joins: Mapping[str, Any] | None = None
    installs: frozenset[str] = frozenset()
    fails: Sequence[str] = ()


async def check_adoption(user: ControlPlaneUser, planes: Sequence[ControlPlane], expected: ExpectedAdoption) -> None:
    """Adopt a network, test it and manage it. Then add an organization to it, if one is expected,
    and deploy twice."""
    contexts = [plane.name for plane in planes]
    found = await api.adopt(contexts, namespaces=expected.namespaces, kubeconfig=user.kubeconfig)
    assert [path for path, _ in found.unknown] == list(expected.unknown), found.unknown
    await _offered_elsewhere(user, found.network, expected.namespaces)
    operator = Operator(user, found.network)
    operator.options = replace(operator.options, charts=os.environ.get("BEVEL_CHARTS"))
    assert await operator.diff() == []
    assert await operator.check() == []

    before = [plane.mutations() for plane in planes]
    assert await operator.deploy() == {}
    written = [
        place
        for plane, was in zip(planes, before, strict=True)
        for place in plane.mutations() - was
        if "bevel-tui" not in place
    ]
    assert written == []
    assert await operator.check() == []

    if expected.joins is None:
        return
    kept = await describe_network(user, expected.namespaces)
    document = operator.document
    document["organizations"].append(dict(expected.joins))
    operator.edit(document)
    applied = await operator.deploy(*expected.fails)
    assert set(applied.values()) == {"install"}, applied
    assert expected.installs <= applied.keys()
    now = await describe_network(user, expected.namespaces)
    assert {key: (was, now.get(key)) for key, was in kept.items() if now.get(key) != was} == {}
    assert await operator.diff() == []
    assert await operator.check() == []
    assert await operator.deploy(*expected.fails) == {}


async def _offered_elsewhere(user: ControlPlaneUser, network: Network, namespaces: Sequence[str]) -> None:
    """`import --existing` and the wizard describe the same network."""
    running = [
        {"name": one.name, "org_status": "existing", "k8s": {"context": network.cluster(one.cluster).context}}
        for one in network.organizations
    ]
    folder = Path(user.kubeconfig).parent
    file, preset = folder / "network.yaml", folder / "imported.yaml"
    file.write_text(yaml.safe_dump({"network": {"type": network.platform.type, "organizations": running}}))

    def describe() -> None:
        with click.Context(click.Command("import")):
            describe_running(file, {}, None, preset, user.kubeconfig, force=True)

    await asyncio.to_thread(describe)
    assert load(str(preset)) == network

    setup = Setup(kubeconfig=user.kubeconfig)
    async with BevelApp(StartScreen(setup, clusters=True)).run_test(size=(120, 40)) as pilot:
        ways = pilot.app.screen.query_one(OptionList)
        await pilot.press("down")  # until a key is pressed, a refresh of the list moves the cursor to the top
        ways.highlighted = ways.get_option_index("import")
        await pilot.press("enter", "r")
        async with asyncio.timeout(120):
            while not any(screen.query("#view") for screen in pilot.app.screen_stack):
                # several networks are in these clusters
                for button in pilot.app.screen.query(Button):
                    if all(namespace in str(button.label) for namespace in namespaces):
                        button.press()
                await pilot.pause(0.1)
    judged = setup.draft.evaluate()
    assert (judged.errors, judged.network) == ((), network)
