"""Patches of the chaincode charts for source folders, collections and further channels. Other chaincodes get none of them."""

from __future__ import annotations

import json

from bevel_tui.records.chart_files import Tree, UnexpectedError, replace_in_templates, templates
from bevel_tui.records.shell import read_script

# Releases store these names, so they never change.
LEDGER_SEQUENCE = "fabric-ledger-sequence"
SERVER_ID = "fabric-server-id"
SERVER_READINESS = "fabric-server-readiness"
CHANNEL_JOB = "fabric-channel-job"
APPROVED_COLLECTIONS = "fabric-approved-collections"

COLLECTIONS_FILE = "/opt/pdc/collections_config.json"
SERVER_PROBE = {"tcpSocket": {"port": 9999}, "periodSeconds": 2}


def read_sequence_lines() -> list[str]:
    """The lines that set the sequence: that of the committed definition if it has this version, or else the next one."""
    return read_script(__file__, "ledger_sequence.sh").strip().splitlines()


def take_sequence_from_ledger(tree: Tree) -> Tree:
    """Let the Jobs count the sequence. A number from this machine would be wrong after a run that failed before its commit.

    Apply it after `kept_approval`, whose lines first wait until the peer has all blocks.
    [fabric-chaincode-approve/templates/approve_chaincode.yaml, fabric-chaincode-commit/templates/commit_chaincode.yaml]
    """
    lines = "".join(r"\1" + line.replace("\\", r"\\") + r"\n" for line in read_sequence_lines())
    pattern = r"^( +)(?:APPROVALS=\$\(peer lifecycle chaincode querycommitted |## Checking committed chaincode$)"
    return replace_in_templates(tree, pattern, lines + r"\g<0>", what="a query for the committed definition")


def pass_server_id(tree: Tree) -> Tree:
    """Also pass the package's id in the variable that the contract APIs for Go and Java read.

    [fabric-external-chaincode/templates/deployment.yaml]
    """
    return replace_in_templates(
        tree,
        r"^( +)- name: CHAINCODE_ID\n(.*\n)",
        r"\g<0>\1- name: CORE_CHAINCODE_ID_NAME\n\2",
        what="the id of a chaincode server",
    )


def probe_server(tree: Tree) -> Tree:
    """Let a server be ready only when it listens, so that code that does not start leaves the previous pod running.

    [fabric-external-chaincode/templates/deployment.yaml]
    """
    return replace_in_templates(
        tree,
        r"^( +)ports:\n +- containerPort: 9999\n",
        rf"\1readinessProbe: {json.dumps(SERVER_PROBE)}\n\g<0>",
        what="the port of a chaincode server",
    )


def name_job_after_channel(tree: Tree) -> Tree:
    """Put the channel into the name of the Job, so that a chaincode can have one for each channel. [fabric-chaincode-*/templates]"""
    return replace_in_templates(
        tree,
        r"^(  name: (?:approve|commit|invoke)cc-)(?:\{\{ \$\.Values\.peer\.name \}\}-)?",
        r"\1{{ $.Values.channel.name }}--",
        what="the name of a chaincode's Job",
    )


def check_approved_collections(tree: Tree) -> Tree:
    """Include the collections when `kept_approval` asks whether the channel has this approval."""
    if not any(COLLECTIONS_FILE in text for text in templates(tree).values()):
        raise UnexpectedError(f"no {COLLECTIONS_FILE} in its templates")
    return replace_in_templates(
        tree,
        r'^ +READINESS="peer lifecycle chaincode checkcommitreadiness',
        rf"\g<0> --collections-config {COLLECTIONS_FILE}",
        what="a query for the approvals",
    )


PATCHES = {
    LEDGER_SEQUENCE: take_sequence_from_ledger,
    SERVER_ID: pass_server_id,
    SERVER_READINESS: probe_server,
    CHANNEL_JOB: name_job_after_channel,
    APPROVED_COLLECTIONS: check_approved_collections,
}
