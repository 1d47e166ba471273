"""A remedy follows from what a message states about a thing that it names, and from who can change this thing."""

from __future__ import annotations

import re

import pytest

from bevel_tui.diagnosis.messages.match_error_phrases import find_statements
from tests.diagnosis.derived_remedies import derive


@pytest.mark.parametrize(
    ("message", "remedy"),
    [
        ('Missing required property "p2pAddress"', r"^Set p2pAddress\."),
        ('unknown directive "ext_timeout" in /etc/nginx/nginx.conf:47', r"^Correct directive ext_timeout,"),
        ("/opt/run.sh: line 12: init_node: command not found", r"image does not contain the executable init_node, use"),
        ("Corda service com.example.Rates$Oracle does not exist", r"library or plugin that contains com\.example\.Rates\$Oracle"),
        ("duplicate location \"/\" in nginx.conf", r"^Remove one of the two definitions of location /"),
        ("unexpected argument '--ws-external' found", r"^Remove option --ws-external"),
        # the same words about things that nobody corrects by hand, or without a name
        ("Invalid block header: hash 0x12ab is unknown", r"has no known fix"),
        ("the certificate peer0.pem is invalid", r"has no known fix"),
        ("withdrawals must not be null", r"has no known fix"),
        ("selfLink was empty, can't make reference", r"has no known fix"),
        ("string field contains invalid UTF-8", r"has no known fix"),
        ("could not read from 'https://git.test': No such device or address", r"has no known fix"),
        ("the resource was not found", r"has no known fix"),
        ("Duplicate entry 'node-1' for the primary index", r"has no known fix"),
        ("bad option: seed length must be 32 bytes", r"has no known fix"),
        ("channel 'demo' not found", r"has no known fix"),
        ("URL is required", r"has no known fix"),
        ("urn:ietf:params:acme:error:malformed: try later", r"has no known fix"),
    ],
)  # fmt: skip
def test_remedy_needs_a_statement_and_a_name(message: str, remedy: str) -> None:
    assert re.search(remedy, derive(f"Container node fails: {message}").remedy), derive(f"x: {message}").remedy


@pytest.mark.parametrize(
    ("code", "kind", "name", "changed_where"),
    [
        ("SVC-LBPEND", "Service", "gateway", r"names that exist at the cloud provider.*annotations of Service gateway"),
        ("PVC-PROV", "PersistentVolumeClaim", "data-node-0", r"has no known fix"),
        ("POD-CFG", "Pod", "node-0", r"has no known fix"),
        ("POD-CRASH", "Pod", "node-0", r"has no known fix"),
        ("CONDITION", "Issuer", "vault", r"has no known fix"),
    ],
)
def test_reporter_decides_where_a_missing_thing_is_set(code: str, kind: str, name: str, changed_where: str) -> None:
    """Only the names for a load balancer all come from settings."""
    remedy = derive("It fails: profile 'gold-7' does not exist", code=code, kind=kind, name=name).remedy
    assert re.search(changed_where, remedy), remedy


def test_innermost_clause_decides() -> None:
    message = "cannot find 'peer-1': connection of 'peer-2' failed: 'retry_limit' is invalid"
    assert find_statements(message)[0][1] == "retry_limit"
