"""The script that writes renewed certificates into Vault, run against a real Vault server on loopback."""

from __future__ import annotations

import base64
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from bevel_tui.platforms.common.certificates.vault_job import read_refusals, replacing_task, setting_task
from bevel_tui.platforms.common.renewal.self_signed import with_certificate
from bevel_tui.sandbox.ledger_certificates import (
    create_authority,
    issue_certificate,
    make_subject,
    self_signed,
)
from tests.vault_program import INSTALL, VAULT, VaultServer, run_vault_server

pytestmark = pytest.mark.skipif(VAULT is None or not shutil.which("jq"), reason=f"no vault or jq; run: {INSTALL}")
ROOT, ROOT_KEY = create_authority(make_subject("", "DLT Root CA"), ())
OLD, KEY = issue_certificate(make_subject("", "node.carrier.test"), ["node.carrier.test"], ROOT, ROOT_KEY)
NEW, _ = self_signed("node.carrier.test.20290101", ["node.carrier.test"])


@pytest.fixture(scope="module")
def vault(tmp_path_factory: pytest.TempPathFactory) -> Iterator[VaultServer]:
    with run_vault_server(tmp_path_factory.mktemp("vault")) as server:
        yield server


def read_by_script(value: str) -> str:
    """What Bevel's scripts make of a value: `echo ... | base64 -d`."""
    return subprocess.run(["base64", "-d"], input=value, capture_output=True, text=True, check=True).stdout.strip()


def wrapped(data: bytes) -> str:
    """Base64 in lines, as `base64 FILE` prints it."""
    return subprocess.run(["base64"], input=data, capture_output=True, check=True).stdout.decode()


def test_certificates_change_and_private_keys_stay(vault: VaultServer, tmp_path: Path) -> None:
    vault.entry("peers/peer0-tls", {"ca_crt": "old", "server_crt": "old", "server_key": "private"})
    task = setting_task("peers/peer0-tls", {"server_crt": b"new\ncertificate\n", "ca_crt": b"ca\n"})
    lines = vault.run(tmp_path, [task])
    assert read_refusals(lines) == [] and lines[-1] == "bevel-tui: end"
    found = vault.entry("peers/peer0-tls")
    assert found == {"ca_crt": "ca\n", "server_crt": "new\ncertificate\n", "server_key": "private"}


def test_a_new_key_comes_from_a_mounted_file(vault: VaultServer, tmp_path: Path) -> None:
    vault.entry("users/clerk-msp", {"keystore": "leaked"})
    task = setting_task("users/clerk-msp", {"keystore": f"file:{tmp_path}/key".encode(), "signcerts": NEW})
    (tmp_path / "key").write_bytes(KEY)
    assert read_refusals(vault.run(tmp_path, [task])) == []
    assert vault.entry("users/clerk-msp") == {"keystore": KEY.decode(), "signcerts": NEW.decode()}


def test_certificates_in_base64_are_replaced_in_place(vault: VaultServer, tmp_path: Path) -> None:
    """The entries of besu-tlscert-gen, corda-certs-gen and corda-network-service."""
    before = {
        "rootca_key": wrapped(ROOT_KEY),
        "ambassadorcrt": wrapped(OLD + ROOT),
        "ambassadorkey": wrapped(KEY),
        "dbcert_base64": base64.b64encode(KEY + OLD + ROOT).decode(),
        "keystore": base64.b64encode(bytes(range(256)) * 9).decode(),
        "password": "Y2hhbmdlbWUK",
    }
    vault.entry("tlscerts", before)
    task = replacing_task("tlscerts", [(OLD + ROOT, NEW)])
    for _ in range(2):  # an interrupted renewal repeats it
        assert read_refusals(vault.run(tmp_path, [task])) == []
    after = vault.entry("tlscerts")
    assert read_by_script(after["ambassadorcrt"]) == NEW.decode().strip()
    assert base64.b64decode(after["dbcert_base64"]).strip() == with_certificate(KEY + OLD, NEW).strip()
    assert {key for key in before if after[key] != before[key]} == {"ambassadorcrt", "dbcert_base64"}


def test_an_entry_with_another_certificate_is_refused(vault: VaultServer, tmp_path: Path) -> None:
    there = vault.entry("other-tlscerts", {"ambassadorcrt": wrapped(ROOT)})
    (refused,) = read_refusals(vault.run(tmp_path, [replacing_task("other-tlscerts", [(OLD, NEW)])]))
    assert refused.startswith("other-tlscerts it holds another certificate than the Secret")
    assert vault.entry("other-tlscerts") == there


def test_entries_that_are_not_there_are_named(vault: VaultServer, tmp_path: Path) -> None:
    (refused,) = read_refusals(vault.run(tmp_path, [setting_task("peers/gone", {"server_crt": b"new"})]))
    assert refused.startswith("peers/gone it cannot be read")


def test_a_refused_login_changes_nothing(vault: VaultServer, tmp_path: Path) -> None:
    task = setting_task("peers/peer0-tls", {"server_crt": b"x"})
    (refused,) = read_refusals(vault.run(tmp_path, [task], subject="other"))
    assert refused.startswith("login ") and "bound_subject" not in refused.split()[0]
