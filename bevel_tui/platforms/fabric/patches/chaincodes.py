"""Patches of the charts that install, approve, commit, call and serve a chaincode."""

from __future__ import annotations

import json
import re

from bevel_tui.platforms.fabric import patch_names, patched_scripts
from bevel_tui.platforms.fabric.chart_facts import CHAINCODE_JOBS, INIT_ONCE_LINE
from bevel_tui.platforms.fabric.patched_scripts import COLLECTIONS_FILE, SERVER_PROBE, read_sequence_lines
from bevel_tui.records.chart_files import Tree, UnexpectedError, replace_all, replace_in_templates, templates
from bevel_tui.records.patches import define_patch

_INIT = re.compile(r"^ {6}initContainers:\n(?:(?! {6}containers:).*\n)+(?= {6}containers:)", re.MULTILINE)
_VOLUME = r"^( +)- name: {name}\n\1  emptyDir:\n\1    medium: Memory\n"


@define_patch(patch_names.CHAINCODE_MATERIAL, *CHAINCODE_JOBS)
def chaincode_material(tree: Tree) -> Tree:
    """Fill the volume of certificates from ``global.material`` (sources of a projected volume), without init
    containers.

    The chaincode charts have version 1.0.0. Their init containers do nothing without Vault. With Vault, they read
    paths and keys that no chart of v1.3.0 writes (``users/admin/msp`` instead of ``users/admin-msp``; ``orderer/tls``
    instead of a ConfigMap). Secrets and ConfigMaps of the namespace contain the same material.
    [fabric-chaincode-*/templates, fabric-external-chaincode-install/templates]
    """
    patched = replace_in_templates(
        tree,
        _VOLUME.format(name="certificates"),
        r"\1- name: certificates\n\1  projected:\n\1    sources: {{ toJson .Values.global.material }}\n",
        what="the volume certificates",
    )
    container_count = 0
    for path, text in templates(patched).items():
        patched_text, count = _INIT.subn("", text)
        if count:
            patched[path] = patched_text.encode()
            container_count += count
    if container_count != 1:
        raise UnexpectedError(f"init containers in {container_count} of its templates, not in one")
    return patched


@define_patch(patch_names.NO_JOB_TOKEN, *CHAINCODE_JOBS)
def remove_job_token(tree: Tree) -> Tree:
    """Take the token from a chaincode's Job, which calls no API after `chaincode_material`. It may build the user's source code.

    [fabric-chaincode-*/templates, fabric-external-chaincode-install/templates]
    """
    return replace_in_templates(
        tree, r"^( +)serviceAccountName: .*\n", r"\g<0>\1automountServiceAccountToken: false\n", what="a Job's account"
    )


@define_patch(patch_names.CHAINCODE_PACKAGE, "fabric-external-chaincode-install")
def chaincode_package(tree: Tree) -> Tree:
    """Mount the package of an external chaincode from a ConfigMap with ``global.package`` (base64).

    The chart reads it from Vault, where Bevel's playbook stores it from a folder.
    [fabric-external-chaincode-install/templates/install_external_chaincode.yaml]
    """
    patched = replace_in_templates(
        tree,
        _VOLUME.format(name="chaincodepackage"),
        r"\1- name: chaincodepackage\n\1  configMap:\n\1    name: {{ .Release.Name }}-package\n",
        what="the volume chaincodepackage",
    )
    path = "templates/package.yaml"
    if path in patched:
        raise UnexpectedError(f"there is a {path} already")
    patched[path] = b"""apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-package
  namespace: {{ .Values.metadata.namespace }}
binaryData:
  {{ .Values.chaincode.name }}_{{ .Values.chaincode.version }}.tgz: {{ .Values.global.package }}
"""
    return patched


@define_patch(patch_names.SOURCE_PACKAGE, "fabric-chaincode-install")
def package_source_only(tree: Tree) -> Tree:
    """Let the Job package a chaincode's source without downloading `dep`, Java and Gradle. The peer builds Java chaincodes itself.

    [fabric-chaincode-install/templates/install_chaincode.yaml]
    """
    return replace_all(
        tree,
        ("the download of dep", r" && curl https://\S+/install\.sh \| sh", "", 1),
        ("a call of dep", r" && dep ensure", "", 2),
        ("a key for SSH, which the clone does not use", r"^ +ssh-keyscan .*\n", "", 1),
        (
            "the build with Gradle",
            r'^( +)packages_to_install="openjdk8"\n(?:.*\n)+? +CC_SRC_PATH=\S+/build/install/.*\n',
            r'\1CC_SRC_PATH="$GOPATH/src/github.com/chaincode"\n',
            1,
        ),
    )


@define_patch(
    patch_names.KEPT_APPROVAL,
    "fabric-chaincode-approve",
    revision=2,
    reason="An organization that has just joined can approve before its peer has the channel's blocks, which fails.",
)
def kept_approval(tree: Tree) -> Tree:
    """Do not repeat an approval that the channel has.

    The content of an approval is private data of the organization's peers, and the channel has only its hash. The script
    asks for the content. If the organization lost its only peer, it approves again, which Fabric refuses: "private data
    matching public hash version is not available". [fabric-chaincode-approve/templates/approve_chaincode.yaml]
    """

    lines = patched_scripts.read_approval_check().replace("\\", r"\\").splitlines()
    return replace_in_templates(
        tree,
        r"^( +)## Checking approved chaincode\n",
        "".join(rf"\1{line}\n" for line in lines) + r"\g<0>",
        what="a query for an approval",
    )


@define_patch(patch_names.APPROVED_COLLECTIONS, "fabric-chaincode-approve", after=(patch_names.KEPT_APPROVAL,))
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


@define_patch(
    patch_names.LEDGER_SEQUENCE,
    "fabric-chaincode-approve",
    "fabric-chaincode-commit",
    after=(patch_names.KEPT_APPROVAL,),
)
def take_sequence_from_ledger(tree: Tree) -> Tree:
    """Let the Jobs count the sequence. A number from this machine would be wrong after a run that failed before its commit.

    The lines of `kept_approval` first wait until the peer has all blocks.
    [fabric-chaincode-approve/templates/approve_chaincode.yaml, fabric-chaincode-commit/templates/commit_chaincode.yaml]
    """
    lines = "".join(r"\1" + line.replace("\\", r"\\") + r"\n" for line in read_sequence_lines())
    pattern = r"^( +)(?:APPROVALS=\$\(peer lifecycle chaincode querycommitted |## Checking committed chaincode$)"
    return replace_in_templates(tree, pattern, lines + r"\g<0>", what="a query for the committed definition")


@define_patch(patch_names.CHANNEL_JOB, "fabric-chaincode-approve", "fabric-chaincode-commit", "fabric-chaincode-invoke")
def name_job_after_channel(tree: Tree) -> Tree:
    """Put the channel into the name of the Job, so that a chaincode can have one for each channel. [fabric-chaincode-*/templates]"""
    return replace_in_templates(
        tree,
        r"^(  name: (?:approve|commit|invoke)cc-)(?:\{\{ \$\.Values\.peer\.name \}\}-)?",
        r"\1{{ $.Values.channel.name }}--",
        what="the name of a chaincode's Job",
    )


@define_patch(
    patch_names.SHORT_CHANNEL_JOB,
    "fabric-chaincode-approve",
    "fabric-chaincode-commit",
    "fabric-chaincode-invoke",
    after=(patch_names.CHANNEL_JOB,),
)
def name_job_after_abbreviation(tree: Tree) -> Tree:
    """Use the value ``channel.abbreviation`` in the name of the Job, which must fit into a label."""
    return replace_in_templates(
        tree, r"^(  name: .*\.channel\.)name( \}\}--)", r"\1abbreviation\2", what="a channel in the name of a Job"
    )


@define_patch(patch_names.INIT_ONCE, "fabric-chaincode-invoke")
def init_once(tree: Tree) -> Tree:
    """Accept a first call of a chaincode that the ledger contains already: the network was removed without its data,
    or the Job was killed after its call. [fabric-chaincode-invoke/templates/invoke_chaincode.yaml]"""
    return replace_in_templates(
        tree,
        r"^( +)eval \$\{INVOKE_CMD\}$",
        rf"""\1SAID=$(eval ${{INVOKE_CMD}} 2>&1); CODE=$?; printf '%s\\n' "${{SAID}}"\n\1{INIT_ONCE_LINE}""",
        what="a call of a chaincode",
        times=2,
    )


@define_patch(patch_names.SERVER_ID, "fabric-external-chaincode")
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


@define_patch(patch_names.SERVER_MSP, "fabric-external-chaincode")
def pass_peer_msp(tree: Tree) -> Tree:
    """Pass the MSP id of the server's peers, as a peer does to a chaincode that it starts. ``shim.GetMSPID`` reads it.

    [fabric-external-chaincode/templates/deployment.yaml]
    """
    return replace_in_templates(
        tree,
        r"^( +)- name: CHAINCODE_SERVER_ADDRESS\n",
        r"\1- name: CORE_PEER_LOCALMSPID\n\1  value: {{ quote $.Values.chaincode.localMspId }}\n\g<0>",
        what="the address of a chaincode server",
    )


@define_patch(patch_names.SERVER_READINESS, "fabric-external-chaincode")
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
