"""Patches of fabric-peernode and its subchart fabric-cli."""

from __future__ import annotations

import re

from bevel_tui.platforms.fabric import patch_names
from bevel_tui.platforms.fabric.patched_scripts import BIND_COUCHDB_LOCALLY, COUCHDB_PORT
from bevel_tui.records.chart_files import Tree, UnexpectedError, replace_all, replace_in_templates
from bevel_tui.records.patches import define_patch


def _replace_in_settings(tree: Tree, what: str, pattern: bytes, new: bytes) -> Tree:
    """Replace the only match in a peer's core.yaml."""
    path = "conf/default_core.yaml"
    settings, count = re.subn(pattern, new, tree.get(path, b""), flags=re.MULTILINE)
    if count != 1:
        raise UnexpectedError(f"{path} names {what} {count} times, not once")
    return {**tree, path: settings}


@define_patch(patch_names.GOSSIP_STATE, "fabric-peernode")
def gossip_state(tree: Tree) -> Tree:
    """Let peers fetch missed blocks from other peers.

    The chart turns on leader election, so that only one peer of an organization gets blocks from the orderers. It
    leaves state transfer off, which is Fabric's default for networks without election. A peer that joins late or was
    stopped would never get the missed blocks. [fabric-peernode/templates/configmap.yaml]
    """
    return replace_in_templates(
        tree,
        r'^( +)CORE_PEER_GOSSIP_USELEADERELECTION: "true"\n',
        r'\g<0>\1CORE_PEER_GOSSIP_STATE_ENABLED: "true"\n',
        what="leader election of a peer",
    )


@define_patch(patch_names.DIRECT_BLOCKS, "fabric-peernode", after=(patch_names.GOSSIP_STATE,))
def receive_blocks_directly(tree: Tree) -> Tree:
    """Let every peer get its blocks from the orderers, which is Fabric's default since 2.2.

    With the chart's leader election, no peer of an organization commits a block for 15 to 20 s after the elected one
    stops. [fabric-peernode/templates/configmap.yaml]
    """
    for setting, old, new in (("USELEADERELECTION", "true", "false"), ("ORGLEADER", "false", "true")):
        name = f"CORE_PEER_GOSSIP_{setting}"
        tree = replace_in_templates(tree, f'{name}: "{old}"', f'{name}: "{new}"', what=name)
    return tree


@define_patch(patch_names.GOSSIP_ENDPOINT, "fabric-peernode")
def announce_peer_name(tree: Tree) -> Tree:
    """Let a peer tell the other peers of its organization its name.

    With the chart's address detection, it tells them its pod's address, which its certificate does not contain. They
    then miss its private data unless another organization connects them. [fabric-peernode/templates/configmap.yaml]
    """
    return replace_in_templates(
        tree,
        r"^(  )CORE_PEER_ADDRESS: (.*)\n",
        r"\g<0>\1CORE_PEER_GOSSIP_ENDPOINT: \2\n",
        what="the address of a peer",
    )


@define_patch(patch_names.CCAAS_BUILDER, "fabric-peernode")
def ccaas_builder(tree: Tree) -> Tree:
    """Let the peer use the builder for chaincode servers, which Fabric's image contains since 2.4.1.

    The chart's core.yaml replaces that of the image and has only a builder that nothing installs.
    [fabric-peernode/conf/default_core.yaml]
    """
    path = "conf/default_core.yaml"
    text = tree.get(path, b"").decode()
    builder_headings = re.findall(r"^    externalBuilders:\n(?= +- path: )", text, re.MULTILINE)
    if len(builder_headings) != 1 or "ccaas_builder" in text:
        raise UnexpectedError(f"{path} does not list external builders as expected")
    entry = f"{builder_headings[0]}        - name: ccaas_builder\n          path: /opt/hyperledger/ccaas_builder\n"
    return {**tree, path: text.replace(builder_headings[0], entry).encode()}


@define_patch(patch_names.PEER_PORTS, "fabric-peernode")
def close_peer_ports(tree: Tree) -> Tree:
    """Let only the peer's pod reach CouchDB, and turn off the peer's profiler, which asks for no login.

    The Service is headless, so removing its port does not suffice. A peer logs every setting that core.yaml names, so
    CouchDB's password is only in its variable. [fabric-peernode/templates, conf/default_core.yaml]
    """
    return replace_all(
        _replace_in_settings(tree, "CouchDB's password", rb"^ +password: *\n", b""),
        ("CouchDB's port", COUCHDB_PORT, "", 1),
        ("the start of CouchDB", r"^( +)chown -R couchdb:couchdb ", rf"\1{BIND_COUCHDB_LOCALLY}\n\g<0>", 1),
        ("the profiler", r'(CORE_PEER_PROFILE_ENABLED: )"true"', r'\1"false"', 1),
    )


@define_patch(patch_names.NO_DOCKER, "fabric-peernode")
def remove_docker(tree: Tree) -> Tree:
    """Take the Docker socket from a peer that builds no chaincode. Without an endpoint, its health does not depend on Docker.

    [fabric-peernode/templates, conf/default_core.yaml]
    """
    return replace_all(
        _replace_in_settings(tree, "the Docker socket", rb"^( +endpoint:) unix:///var/run/docker.sock$", rb"\1"),
        ("the Docker socket", r"^( +)- name: dockersocket\n(?:\1  .*\n)+", "", 2),
        ("the address of Docker", r"^  CORE_VM_ENDPOINT: .*\n", "", 1),
    )


@define_patch(patch_names.COUCHDB_ANY_USER, "fabric-peernode", after=(patch_names.PEER_PORTS,))
def start_couchdb_as_any_user(tree: Tree) -> Tree:
    """Leave the owners and modes of CouchDB's files to its image, which changes them only if it runs as root.

    [fabric-peernode/templates/node-statefulset.yaml]
    """
    return replace_in_templates(
        tree, r"^ +ch(?:own|mod) .* /opt/couchdb.*\n", "", what="a change of CouchDB's files", times=5
    )


@define_patch(patch_names.IMAGE_SETTINGS, "fabric-peernode")
def use_image_settings(tree: Tree) -> Tree:
    """Let the peer use the core.yaml of its image, except for the Docker socket and CouchDB's password, which it would log.

    The chart's file is that of Fabric 2.2. With it, Fabric 3 does not check the time of a request.
    [fabric-peernode/templates/node-statefulset.yaml]
    """
    edits = "-e '/^ *password: *$/d' -e 's|endpoint: unix:.*|endpoint:|'"
    return replace_in_templates(
        tree,
        r"^( +)if \[ -e /builders/external/core.yaml \]; then\n.*\n +fi\n",
        rf'\1sed {edits} "$FABRIC_CFG_PATH/core.yaml" > /tmp/core.yaml\n\1export FABRIC_CFG_PATH=/tmp\n',
        what="the copy of core.yaml",
    )


@define_patch(patch_names.CLI_STOP, "fabric-peernode")
def stop_cli_quickly(tree: Tree) -> Tree:
    """Give the CLI pod one second to stop.

    Its idle shell ignores SIGTERM. A backup of volumes keeps the peer stopped until this pod is gone.
    [fabric-cli/templates/deployment.yaml]
    """
    return replace_in_templates(
        tree,
        r"^( +)containers:\n +- name: cli\n",
        r"\1terminationGracePeriodSeconds: 1\n\g<0>",
        what="the container of the CLI",
    )


@define_patch(patch_names.CLI_REPLACEMENT, "fabric-peernode")
def replace_cli_in_place(tree: Tree) -> Tree:
    """Stop the CLI's pod before its successor starts, which cannot attach their volume on another node.

    The strategy ``Recreate`` would conflict with the defaults in an existing Deployment. [fabric-cli/templates/deployment.yaml]
    """
    return replace_in_templates(
        tree,
        r"^  replicas: 1\n(?=  selector:\n +matchLabels:\n +app: cli\n)",
        r"\g<0>  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}\n",
        what="the Deployment of the CLI",
    )


@define_patch(patch_names.NO_GRPC_LOG, "fabric-peernode")
def remove_grpc_log(tree: Tree) -> Tree:
    """Let gRPC log at the peer's own level instead of ``debug``. [fabric-peernode/templates/configmap.yaml]"""
    return replace_in_templates(tree, r'(FABRIC_LOGGING_SPEC: ")grpc=debug:', r"\1", what="the debug log of gRPC")
