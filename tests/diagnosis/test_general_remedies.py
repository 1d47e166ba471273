"""Advice on messages that no table knows: from their own words, or by the kind of error."""

from __future__ import annotations

import re

import pytest

from bevel_tui.diagnosis.logs.log_lines import select_error_lines
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.messages.main_error import find_main_error


@pytest.mark.parametrize(
    ("message", "said"),
    [
        ("Multiple groups found; ensure only one group is tagged; the groups were a, b", ""),
        ("AccessDenied: role x is not authorized to perform: ec2:CreateVolume on resource y", "ec2:CreateVolume permission"),
        ("Cilium API client timeout exceeded", ""),
        ("the moon is full", ""),
        ("no room, you should increase table_size (3 times)", ""),
        # the same words with another meaning
        ('pods "x" is forbidden: no PriorityClass with name high was found', ""),
        ('Upgrade "peer0" failed: context deadline exceeded', ""),
        ('Upgrade "app" failed: resource Deployment/net/app not ready', ""),
        ("x509: certificate has expired or is not yet valid: current time 07:31 is before 07:52", "Synchronize the clocks"),
        ("x509: certificate has expired or is not yet valid: current time 07:52 is after 07:31", "Renew the expired certificate"),
        ("spec: Forbidden: updates to statefulset spec for fields other than 'replicas' are forbidden", "previous value"),
        ("cannot create ledger from genesis block: LedgerID already exists", "already joined the channel"),
        ("fork/exec /usr/bin/shim: resource temporarily unavailable", "maximum number of processes"),
        ("cannot open WAL: resource temporarily unavailable", "Another process is still using"),
        ('failed calling webhook "a": x509: certificate signed by unknown authority', "does not trust"),
        ("Your node keystore does not have SSL certificates. Please run initial-registration", "Check the path or name"),
        ("The write format 1 is smaller than the supported format 2", "last wrote them"),
    ],
)  # fmt: skip
def test_advice_follows_the_kind_of_error(message: str, said: str) -> None:
    assert said in find_remedy(message).text if said else find_remedy(message).text == ""


@pytest.mark.parametrize(
    ("message", "wrong"),
    [
        ("I/O error on POST request for https://ca.example.com: certificate_unknown", "disk"),
        ("dial tcp 127.0.0.1:50051: connect: connection refused", "firewalls"),
        ("json.decoder.JSONDecodeError: Extra data: line 1 column 5 (char 4)", "genesis"),
        ("invalid token '}' at line 5", "password"),
        ("failed to decrypt the message of peer 10.0.0.4", "password"),
        ('claim "data" is invalid', "token"),
        ("foreign key mismatch in table orders", "certificate"),
        ("cannot push: tag v1 is immutable", "field"),
        ("The server selected TLS version 1.0, which is not supported", "version"),
        ("log format json is not supported", "database"),
        ("listen tcp [::]:8080: use of closed connection", "IPv6"),
        ("failed to get the instance of providerID aws:///i-1: it has ended", "kubelet"),
        ("recv: resource temporarily unavailable", "files"),
        ("PKIX path validation failed: validity check failed", "trust"),
        ("java.security.KeyStoreException: JKS not found", "Restore"),
        ("Missing option --private-key-file", "Restore"),
        ("invalid block number in request", "ledger"),
        ("cannot start: configure interface eth0 of the pod: no such device", "configure interface"),
        ("exec /opt/start.sh: permission denied", "owner"),
        ("dial unix /var/run/tool.sock: connect: permission denied", "owner"),
        ("runtime error: index out of range [1] with length 1", "another version"),
    ],
)
def test_similar_words_with_another_meaning_get_no_such_advice(message: str, wrong: str) -> None:
    assert wrong not in find_remedy(message).text


def test_the_gravest_line_that_names_a_thing_is_quoted() -> None:
    log = (
        "WARN cannot open /state: No such file or directory",
        "ERROR cannot bind /data/tm.ipc",
        "IOException: not possible",
    )
    assert find_main_error(log) == "ERROR cannot bind /data/tm.ipc; IOException: not possible"
    assert find_main_error(()) == ""


@pytest.mark.parametrize(
    "message",
    [
        "Private key for the node legal identity not found (alias identity-private-key)",
        "error when setting up MSP: KeyMaterial not found in SigningIdentityInfo",
        "Keystore /opt/certs/nodekeystore.jks does not exist; please register the node",
        "could not load node key: create one with `besu operator generate`",
    ],
)
def test_lost_keys_are_restored_and_never_replaced(message: str) -> None:
    found = find_remedy(message).text
    assert "backup" in found
    assert not re.search(r"creat|generat|regist|new", found, re.IGNORECASE)


def test_line_below_a_failed_start_is_quoted() -> None:
    log = (
        "starting",
        "[ERROR] [main] Node.run - Exception during node startup",
        "The database has an older table ACCOUNTS.",
    )
    assert find_main_error(select_error_lines(log)).endswith("The database has an older table ACCOUNTS.")
    before = ("found a new peer", "Essential task grandpa failed. Shutting down service.")
    assert find_main_error(before).startswith("Essential task")


def test_innermost_cause_is_quoted_without_stack_frames() -> None:
    log = """\
2026-12-24 06:35:21 [main] ERROR pool.HikariPool - Exception during pool initialization.
org.h2.jdbc.JdbcSQLException: General error
\tat org.h2.message.DbException.get(DbException.java:212)
Caused by: org.h2.mvstore.MVStoreException: The write format 1 is smaller than the supported format 2
\tat org.h2.mvstore.MVStore.getUnsupportedWriteFormatException(MVStore.java:1059)
\t... 12 more""".splitlines()
    assert find_main_error(select_error_lines(log)).endswith(
        "The write format 1 is smaller than the supported format 2"
    )


def test_continuation_lines_and_json_bodies_are_read() -> None:
    assert find_main_error(select_error_lines(["ERROR: no admin", "   You must set a password"])).endswith(
        "You must set a password"
    )
    entry = '{"level":"error","ts":17,"msg":"cannot start","error":"genesis.json: unexpected end"}'
    assert find_main_error(select_error_lines(["starting", entry])) == "cannot start: genesis.json: unexpected end"


@pytest.mark.parametrize(
    ("log", "message"),
    [
        pytest.param(
            ['INFO no reader err="stat /run/a: no such file or directory"', "Fatal: no chain"],
            "Fatal: no chain",
            id="handled error",
        ),
        pytest.param(
            ["ERROR the folder has files", *(f"ERROR part '{name}' stops" for name in "abcdef")],
            "ERROR the folder has files; ERROR part 'f' stops",
            id="series",
        ),
        pytest.param(["Code: 500. Errors:", "", "* no active node"], "Code: 500. Errors: * no active node", id="list"),
        pytest.param(
            ["[WARNING] no files", "listen tcp 0.0.0.0:53: bind: permission denied"],
            "listen tcp 0.0.0.0:53: bind: permission denied",
            id="no level",
        ),
        pytest.param(
            ["W0101 10:00:00.1 1 a.go:1] old flag", "F0101 10:00:00.2 1 a.go:2] no 'table'"], "no 'table'", id="klog"
        ),
        pytest.param(["Access denied.", "fatal: giving up"], "Access denied; fatal: giving up", id="cause above"),
        pytest.param(
            ["Error: deployment failed", "out of gas"], "Error: deployment failed; out of gas", id="cause below"
        ),
        pytest.param(
            ["TypeError: a.b is not a function", "npm ERR! code ELIFECYCLE"],
            "TypeError: a.b is not a function",
            id="npm",
        ),
        pytest.param(
            ["WARN block '4' differs", f"WARN Invalid block RLP : 0x{'f9' * 200}"], "WARN block '4' differs", id="dump"
        ),
    ],
)
def test_cause_is_found_beside_its_consequences(log, message):
    assert find_main_error(select_error_lines(log)) == message
