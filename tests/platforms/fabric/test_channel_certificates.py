"""What the Job changes in a channel's configuration: the organization's own certificates, by real jq."""

from __future__ import annotations

import base64
import json
import shutil
import subprocess
from typing import Any

import pytest

from bevel_tui import api
from bevel_tui.platforms.common.certificates.enrolment_records import CertificateChange
from bevel_tui.platforms.fabric.certificates.renewal_channels import build_ledger_job, changeable_channels, read_ledger

pytestmark = pytest.mark.skipif(not shutil.which("jq"), reason="no jq; run: apt-get install jq")
NETWORK = api.load("fabric-two-clusters")
FIRST, SECOND = NETWORK.organizations
PEM = b"-----BEGIN CERTIFICATE-----\n%s\n-----END CERTIFICATE-----"


def encoded(word: bytes, end: bytes = b"\n") -> str:
    return base64.b64encode(PEM % word + end).decode()


def msp(name: str, ca: str) -> dict[str, Any]:
    unit = {"certificate": ca, "organizational_unit_identifier": "admin"}
    config = {"name": name, "root_certs": [ca], "tls_root_certs": [ca], "admins": [encoded(b"admin")]}
    return {"values": {"MSP": {"value": {"config": {**config, "fabric_node_ous": {"admin_ou_identifier": unit}}}}}}


def changed(change: CertificateChange, config: dict[str, Any]) -> dict[str, Any]:
    job = build_ledger_job(NETWORK, FIRST, change)
    assert job is not None
    env = job.environment
    arguments = ["--arg", "msp", env["CORE_PEER_LOCALMSPID"], "--arg", "old", env["OLD"], "--arg", "new", env["NEW"]]
    arguments += ["--argjson", "lists", '[["first", "second"]]']
    done = subprocess.run(
        ["jq", *arguments, env["CHANGE"]], input=json.dumps(config), capture_output=True, text=True, check=True
    )
    found: dict[str, Any] = json.loads(done.stdout)
    return found


def test_new_ca_certificate_replaces_the_old_one_everywhere() -> None:
    mine, other = f"{FIRST.name}MSP", f"{SECOND.name}MSP"
    # the same certificate may end with another number of line breaks than in the Secret
    old, new = encoded(b"old", b""), encoded(b"new")

    def config(ca: str) -> dict[str, Any]:
        both = {FIRST.name: msp(mine, ca), SECOND.name: msp(other, encoded(b"theirs"))}
        return {"groups": {"Application": {"groups": both}, "Orderer": {"groups": {FIRST.name: msp(mine, ca)}}}}

    change = CertificateChange("replace", old=PEM % b"old" + b"\n", new=PEM % b"new" + b"\n")
    assert changed(change, config(old)) == config(new) == changed(change, config(new))


def test_an_administrator_is_added_once_and_removed() -> None:
    config = {"groups": {FIRST.name: msp(f"{FIRST.name}MSP", encoded(b"ca"))}}

    def admins(found: dict[str, Any]) -> list[str]:
        listed: list[str] = found["groups"][FIRST.name]["values"]["MSP"]["value"]["config"]["admins"]
        return listed

    add = CertificateChange("add", new=PEM % b"next" + b"\n")
    both = changed(add, changed(add, config))
    assert admins(both) == [encoded(b"admin"), encoded(b"next")]
    assert admins(changed(CertificateChange("remove", old=PEM % b"admin"), both)) == [encoded(b"next")]


def test_revocation_lists_are_added_and_never_removed() -> None:
    def config(lists: list[str] | None) -> dict[str, Any]:
        own = {"name": f"{FIRST.name}MSP", "root_certs": [], "revocation_list": lists}
        return {"Application": [own, msp(f"{SECOND.name}MSP", "theirs")], "Orderer": own}

    assert changed(CertificateChange("revoke"), config(None)) == config(["first", "second"])
    assert changed(CertificateChange("revoke"), config(["second", "by hand"])) == config(["second", "by hand", "first"])


def test_the_log_names_channels_that_did_not_take_the_change() -> None:
    assert changeable_channels(NETWORK, SECOND) == ("allchannel",)
    lines = [
        "bevel-tui: channel a done ",
        "bevel-tui: channel b failed Error: no leader",
        "bevel-tui: channel c unknown ",
    ]
    found = read_ledger([*lines, "bevel-tui: end"])
    assert {name: done for name, (done, _) in found.items()} == {"a": True, "b": False, "c": False}
    assert found["b"][1] == "Error: no leader"
