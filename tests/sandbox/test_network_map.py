"""The simulated network map of Corda knows a node by its key."""

from __future__ import annotations

import json
from types import SimpleNamespace
from typing import Any

from bevel_tui.sandbox.ledgers.corda.services import answer, key_store
from bevel_tui.sandbox.workloads.shared_state import World

ROOT = "/certs/rootcakeystore"


def certificate(name: str) -> bytes:
    return f"-----BEGIN CERTIFICATE-----\n{name}\n-----END CERTIFICATE-----\n".encode()


def test_a_member_with_other_keys_is_refused_until_the_root_changes() -> None:
    world: Any = World(None, None, None)  # type: ignore[arg-type]
    pod = {"metadata": {"namespace": "alpha", "uid": "1"}}

    def ask(protocol: str, path: str, **body: Any) -> int:
        component: Any = SimpleNamespace(
            site=SimpleNamespace(name="east"), pod=pod, serves=SimpleNamespace(protocol=protocol)
        )
        return answer(world, component, "POST", path, json.dumps(body).encode()).status

    def publish(key: str) -> int:
        return ask("network-map", "/network-map/publish", legalName="O=Beta", addresses=["beta:1"], key=key)

    world.mounted["1"] = {ROOT: key_store(certificate("first"))}
    assert ask("doorman", "/certificate", legalName="O=Beta", node="west/beta/node") == 200
    assert [publish("old"), publish("old"), publish("new")] == [200, 200, 500]
    world.mounted["1"] = {ROOT: key_store(certificate("second"))}
    assert publish("new") == 200
