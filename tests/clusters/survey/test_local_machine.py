"""What doctor says of a machine; each answer with the one thing that makes it so."""

from __future__ import annotations

import base64
import json
import os
import sys
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
import yaml
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding
from cryptography.x509.oid import NameOID

from bevel_tui.cli.output import doctor as view
from bevel_tui.clusters.survey import doctor as machine
from bevel_tui.records.survey import Answer
from tests import preloaded

KUBECONFIG = """\
apiVersion: v1
kind: Config
clusters: [{name: c, cluster: {server: https://127.0.0.1:1, insecure-skip-tls-verify: true}}]
users: [{name: u, user: {exec: {apiVersion: client.authentication.k8s.io/v1, command: no-such-plugin, interactiveMode: Never,
  installHint: "Get it from\\n the vendor."}}}]
contexts: [{name: one, context: {cluster: c, user: u}}]
"""


@pytest.fixture
def kubeconfig(tmp_path: Path) -> Path:
    path = tmp_path / "kubeconfig"
    path.write_text(KUBECONFIG)
    path.chmod(0o600)
    return path


def by_subject(answers: list[Answer], subject: str) -> Answer:
    return next(answer for answer in answers if answer.subject == subject)


def test_a_kubeconfig_its_plugin_and_its_context_without_tls(kubeconfig: Path) -> None:
    answers = list(machine.check_kubeconfigs(str(kubeconfig), {"PATH": ""}))
    assert by_subject(answers, str(kubeconfig)).status == "ok"
    assert by_subject(answers, "one").status == "warning"
    plugin = by_subject(answers, "exec no-such-plugin")
    assert (plugin.status, plugin.remedy) == ("failed", "Get it from the vendor.")


def test_plugin_is_not_needed_beside_a_token(kubeconfig: Path) -> None:
    document = yaml.safe_load(KUBECONFIG)
    document["users"][0]["user"]["token"] = "t"
    kubeconfig.write_text(yaml.safe_dump(document))
    subjects = [answer.subject for answer in machine.check_kubeconfigs(str(kubeconfig), {"PATH": ""})]
    assert "exec no-such-plugin" not in subjects


def test_a_context_whose_user_is_gone(kubeconfig: Path) -> None:
    kubeconfig.write_text(KUBECONFIG.replace("name: u,", "name: v,"))
    assert by_subject(list(machine.check_kubeconfigs(str(kubeconfig), {})), "one").summary.startswith(
        "refers to the user 'u'"
    )


def test_a_login_that_helm_would_refuse(kubeconfig: Path) -> None:
    """An entry of an old Terraform module: nothing could be deployed with it."""
    kubeconfig.write_text(KUBECONFIG.replace("k8s.io/v1", "k8s.io/v1alpha1").replace("no-such-plugin", "aws"))
    answer = by_subject(list(machine.check_kubeconfigs(str(kubeconfig), {})), "one")
    assert (answer.status, "v1alpha1" in answer.summary) == ("failed", True)
    assert "aws eks update-kubeconfig" in (answer.remedy or "")


def test_certificate_files_that_are_not_here(kubeconfig: Path) -> None:
    document = yaml.safe_load(KUBECONFIG)
    document["clusters"][0]["cluster"] = {"server": "https://127.0.0.1:1", "certificate-authority": "/home/jane/ca.crt"}
    kubeconfig.write_text(yaml.safe_dump(document))
    answer = by_subject(list(machine.check_kubeconfigs(str(kubeconfig), {})), "one")
    assert (answer.status, "/home/jane/ca.crt" in answer.summary) == ("failed", True)


def test_two_files_with_one_context_name(kubeconfig: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    other = kubeconfig.with_name("kubeconfig-2")
    other.write_text(KUBECONFIG.replace("127.0.0.1:1", "127.0.0.1:2"))
    monkeypatch.setenv("KUBECONFIG", os.pathsep.join((str(kubeconfig), str(other))))
    found = [a for a in machine.check_kubeconfigs(None, {}) if a.subject == "one" and str(other) in a.summary]
    assert [a.status for a in found] == ["warning"]
    assert f"clusters[].kubeconfig: {other}" in (found[0].remedy or "")


@pytest.mark.parametrize(("days", "status"), [(-1, "failed"), (3, "warning"), (300, None)])
def test_client_certificates_that_end(kubeconfig: Path, days: int, status: str | None) -> None:
    now = datetime.now(UTC)
    key = ec.generate_private_key(ec.SECP256R1())
    name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, "deployer")])
    made = x509.CertificateBuilder(name, name, key.public_key(), 1, now - timedelta(days=9), now + timedelta(days=days))
    pem = made.sign(key, SHA256()).public_bytes(Encoding.PEM)
    document = yaml.safe_load(KUBECONFIG)
    document["users"][0]["user"] = {"client-certificate-data": base64.b64encode(pem).decode()}
    kubeconfig.write_text(yaml.safe_dump(document))
    found = {answer.subject: answer.status for answer in machine.check_kubeconfigs(str(kubeconfig), {})}
    assert found.get("user u") == status


def test_a_plugin_that_is_there(kubeconfig: Path, tmp_path: Path) -> None:
    program = tmp_path / "no-such-plugin"
    program.write_text("#!/bin/sh\n")
    program.chmod(0o700)
    assert (
        by_subject(
            list(machine.check_kubeconfigs(str(kubeconfig), {"PATH": str(tmp_path)})), f"exec {program.name}"
        ).status
        == "ok"
    )


@pytest.mark.skipif(sys.platform == "win32", reason="modes of POSIX")
def test_a_kubeconfig_that_others_read(kubeconfig: Path) -> None:
    kubeconfig.chmod(0o644)
    answer = by_subject(list(machine.check_kubeconfigs(str(kubeconfig), {})), str(kubeconfig))
    assert (answer.status, answer.remedy) == ("warning", f"chmod 600 {kubeconfig}")


def test_no_kubeconfig_and_a_broken_one(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "absent"))
    assert [a.status for a in machine.check_kubeconfigs(None, {})] == ["warning"]
    (tmp_path / "broken").write_text("a: [")
    assert [a.status for a in machine.check_kubeconfigs(str(tmp_path / "broken"), {})] == ["failed"]


async def test_a_helm_that_is_none(tmp_path: Path) -> None:
    answers = await machine.check_helm({"BEVEL_TUI_HELM": str(tmp_path / "helm"), "PATH": ""})
    assert [a.status for a in answers] == ["failed"]
    assert answers[0].remedy


def test_terminals() -> None:
    assert by_subject(list(machine.check_terminal({"TERM": "dumb"})), "TERM").status == "warning"
    assert by_subject(list(machine.check_terminal({"TERM": "xterm-256color"})), "TERM").status == "ok"


def test_the_command(kubeconfig: Path) -> None:
    call = ["doctor", "--offline", "--kubeconfig", str(kubeconfig)]
    found = preloaded.run([*call, "-o", "json"], os.environ, 120)
    assert found.returncode == 1
    answers = [Answer.model_validate(one) for one in json.loads(found.stdout)]
    assert {a.topic for a in answers} == {
        *("program", "helm", "kubeconfig", "terminal", "folders", "dns", "charts", "settings"),
    }
    text = preloaded.run(call, os.environ, 120).stdout
    assert "Fix      Get it from the vendor." in text
    assert "1 problem to fix" in text.splitlines()[0]
    assert view.to_json(answers) == found.stdout.strip()
