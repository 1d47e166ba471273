"""Closed Corda organizations: their passwords, the registration of members' notaries, and the checks of their objects."""

from __future__ import annotations

import base64
import json
import ssl
import subprocess
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any

import pytest

from bevel_tui.network.changes.history import RecordedState
from bevel_tui.network.model import Network
from bevel_tui.plan.build import build
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.platforms.common.exposure import NamespaceObjects
from bevel_tui.platforms.corda import change_rules, notary_registration
from bevel_tui.platforms.corda.exposure import find_exposures
from bevel_tui.records.objects import Object, Workload
from bevel_tui.records.steps import HandoffStep, PasswordsStep, ReleaseStep, SecretStep
from bevel_tui.sandbox.ledger_certificates import self_signed
from bevel_tui.text.shell import read_script
from tests.platforms.networks import corda

BOTH = pytest.mark.parametrize("name", ["corda", "corda-enterprise"])
REGISTRATION = "east/supplychain-ns/register-notary-manufacturer-1"


def make_network(
    name: str = "corda", *, opened: tuple[int, ...] = (), member_notaries: int = 0, **settings: Any
) -> Network:
    document = corda("ambassador", platform={"type": name, **settings}).model_dump(by_alias=True, exclude_defaults=True)
    document["organizations"][1]["corda"] = {"notaries": member_notaries}
    for index in opened:
        document["organizations"][index]["exposure"] = "open"
    return Network.model_validate({"apiVersion": "bevel-tui/v1", "kind": "Network", **document})


def list_secret_keys(step: ReleaseStep) -> set[tuple[str, str]]:
    pods = [Workload(manifest).pod_spec for manifest in manifests(step) if manifest["kind"] in ("StatefulSet", "Job")]
    variables = [
        each
        for pod in pods
        for one in (*pod.get("initContainers", ()), *pod["containers"])
        for each in one.get("env", ())
    ]
    references = [variable["valueFrom"]["secretKeyRef"] for variable in variables if "valueFrom" in variable]
    return {(reference["name"], reference["key"]) for reference in references}


@BOTH
@pytest.mark.parametrize("settings", [{}, {"password": {"env": "PW"}}])
def test_every_password_is_written_before_its_release(name: str, settings: dict[str, Any]) -> None:
    steps = {
        step.id: step for step in build(make_network(name, member_notaries=int(name == "corda"), **settings)).steps
    }
    users = [
        step
        for step in steps.values()
        if isinstance(step, ReleaseStep) and step.organization and list_secret_keys(step)
    ]
    assert {step.organization for step in users} == {"supplychain", "manufacturer"}
    for step in users:
        written = set()
        for need in map(steps.get, step.needs):
            if isinstance(need, PasswordsStep) and need.namespace == step.namespace:
                written |= {(need.name, password.key) for password in need.passwords}
            elif isinstance(need, SecretStep) and need.namespace == step.namespace:
                written |= {(need.name, key) for key, _ in need.data}
        assert list_secret_keys(step) <= written, step.id


def test_only_stored_data_keeps_its_former_password() -> None:
    step = next(
        step
        for step in build(make_network()).steps
        if isinstance(step, PasswordsStep) and step.organization == "supplychain"
    )
    formers = {
        password.key: (password.former, password.former_if and password.former_if.name) for password in step.passwords
    }
    assert step.protects_keys
    assert formers["supplychain-database"] == ("newdbnm", "supplychain-certs")
    assert formers["notary-supplychain-1-keystore"] == ("newpass", "notary-supplychain-1-certs")
    assert formers["rpc"] == formers["network-admin"] == ("", None)


@pytest.mark.parametrize(
    ("opened", "settings", "expected"),
    [
        ((), {}, {("corda-passwords", "network-admin")}),
        ((0,), {"password": {"env": "PW"}}, {("corda-preset-password", "password")}),
        ((0,), {}, set()),
    ],
)
def test_founder_registers_the_notary_of_a_member(
    opened: tuple[int, ...], settings: dict[str, Any], expected: set[Any]
) -> None:
    steps: dict[str, Any] = {
        step.id: step for step in build(make_network(opened=opened, member_notaries=1, **settings)).steps
    }
    assert list_secret_keys(steps[REGISTRATION]) == expected
    assert any(isinstance(steps[need], HandoffStep) for need in steps[REGISTRATION].needs)
    assert REGISTRATION in steps["west/manufacturer-ns/node-manufacturer-1"].needs
    assert "adminURL" not in steps["west/manufacturer-ns/notary-manufacturer-1"].values["nodeConf"]["notary"]


def test_open_notary_of_a_member_registers_itself() -> None:
    assert REGISTRATION not in {step.id for step in build(make_network(opened=(0, 1), member_notaries=1)).steps}


def test_adding_a_password_later_needs_consent() -> None:
    recorded_state = RecordedState.of(make_network())
    assert [each.name for each in change_rules.list_effects(recorded_state, make_network(password={"env": "PW"}))] == [
        "password"
    ]
    assert not list(change_rules.list_effects(recorded_state, make_network()))


def find_codes(network: Network, *more: Object) -> dict[str, bool]:
    """The codes for the founder's objects, and whether each has a remedy other than `close`."""
    by_kind: dict[str, list[Object]] = {}
    steps = [
        step for step in build(network).steps if isinstance(step, ReleaseStep) and step.organization == "supplychain"
    ]
    for manifest in (*(manifest for step in steps for manifest in manifests(step)), *more):
        by_kind.setdefault(manifest["kind"], []).append(manifest)
    return {
        each.code: bool(each.remedy)
        for each in find_exposures(network, network.organizations[0], NamespaceObjects(by_kind))
    }


@BOTH
def test_new_organization_has_no_exposure(name: str) -> None:
    assert find_codes(make_network(name)) == {}


def test_open_organization_has_samples_and_tokens() -> None:
    assert find_codes(make_network(opened=(0,))) == {"exposure-known-password": False, "exposure-secrets-token": False}


def test_kept_samples_stay_reported_after_the_closing() -> None:
    secret = {
        "kind": "Secret",
        "metadata": {"name": "corda-passwords"},
        "data": {"a-keystore": "", "a-keystore.former": ""},
    }
    assert find_codes(make_network(), secret) == {"exposure-known-password": True}


@pytest.mark.parametrize(
    ("kind", "fields", "code"),
    [
        ("Mapping", {"spec": {"service": "gateway.supplychain-ent:8080"}}, "exposure-admin-port"),
        ("Service", {"spec": {"type": "NodePort", "ports": [{"port": 10003}]}}, "exposure-admin-port"),
        ("ConfigMap", {"data": {"node.conf": '    password: "Own1234",'}}, "exposure-plain-password"),
        ("ConfigMap", {"data": {"node.conf": "keyStorePassword : trustpass"}}, "exposure-known-password"),
    ],
)
def test_objects_from_other_hands_are_reported(kind: str, fields: dict[str, Any], code: str) -> None:
    assert list(
        find_codes(make_network("corda-enterprise"), {"kind": kind, "metadata": {"name": "own"}, **fields})
    ) == [code]


# ---------------------------------------------------------------- register_notary.sh


@pytest.fixture
def network_map(tmp_path: Path) -> Iterator[tuple[int, list[tuple[str, bytes]]]]:
    """The port of a network map with TLS whose password is `right`, and the notaries that it has accepted."""
    accepted: list[tuple[str, bytes]] = []

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            body = self.rfile.read(int(self.headers["Content-Length"]))
            if self.path == "/admin/api/login":
                is_allowed = json.loads(body) == {"user": "sa", "password": "right"}
            elif is_allowed := self.headers["Authorization"] == "Bearer t0ken":
                accepted.append((self.path, body))
            self.send_response(200 if is_allowed else 401)
            self.send_header("Content-Length", "5")
            self.end_headers()
            self.wfile.write(b"t0ken")

    certificate, key = self_signed("nms.example.test", ["nms.example.test"], 1, 0)
    (tmp_path / "tls.crt").write_bytes(certificate)
    (tmp_path / "tls.key").write_bytes(key)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "tls.crt", tmp_path / "tls.key")
    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield server.server_port, accepted
        server.shutdown()


DESCRIPTION = base64.b64encode(b"\0signed\r\n").decode()


@pytest.mark.parametrize(
    ("host", "password", "description", "succeeds", "registers"),
    [
        ("nms.example.test", "right", DESCRIPTION, True, True),
        ("nms.example.test", "wrong", DESCRIPTION, False, False),
        ("other.example.test", "right", DESCRIPTION, False, False),
        ("nms.example.test", "right", "registered", True, False),
    ],
)
def test_job_registers_a_new_notary_over_verified_tls(
    network_map: tuple[int, list[Any]],
    tmp_path: Path,
    host: str,
    password: str,
    description: str,
    succeeds: bool,
    registers: bool,
) -> None:
    port, accepted = network_map
    (tmp_path / "nodeInfo").write_text(description)
    script = (
        read_script(notary_registration.__file__, "register_notary.sh")
        .replace("/notary/", f"{tmp_path}/")
        .replace("/trust/", f"{tmp_path}/")
    )
    environment = {
        "NMS_URL": f"https://{host}",
        "NMS_SERVICE": f"127.0.0.1:{port}",
        "NMS_PASSWORD": password,
        "NOTARY_KIND": "validating",
    }
    environment |= {"PATH": "/usr/bin:/bin", "TMPDIR": str(tmp_path)}
    done = subprocess.run(["sh", "-c", script], env=environment, capture_output=True, text=True, check=False)
    assert (done.returncode == 0) is succeeds, done.stderr
    assert accepted == ([("/admin/api/notaries/validating", b"\0signed\r\n")] if registers else [])
    assert password not in done.stdout + done.stderr
