"""Patches of the Fabric charts for several orderer organizations, other gateways and chaincodes."""

from __future__ import annotations

import re

from bevel_tui.platforms.fabric import patched_scripts
from bevel_tui.platforms.fabric.chart_facts import INIT_ONCE_LINE, PEER_WAIT_LINE
from bevel_tui.platforms.fabric.definitions import patches
from bevel_tui.platforms.fabric.exposure import closing_patches
from bevel_tui.platforms.fabric.patch_names import (
    CCAAS_BUILDER,
    CHAINCODE_MATERIAL,
    CHAINCODE_PACKAGE,
    CLI_STOP,
    COUCHDB_ANY_USER,
    DIRECT_BLOCKS,
    EVERY_ORDERER,
    FOREIGN_ORDERERS,
    GOSSIP_ENDPOINT,
    GOSSIP_STATE,
    IMAGE_SETTINGS,
    INGRESS_CLASS,
    INIT_ONCE,
    KEPT_APPROVAL,
    METRICS,
    NO_GRPC_WEB,
    ONE_JOIN_JOB,
    OWN_PROGRAMS,
    PEER_WAIT,
    PROXY_NAME,
    SOURCE_PACKAGE,
    STOP_SIGNAL,
    UTF8_SUBJECT,
    VAULT_CA,
)
from bevel_tui.records.chart_files import Tree, UnexpectedError, replace_in_templates, templates

_START = re.compile(
    r"""^ +(?=peer node start|tini -- |fabric-ca-server start )|(?<=&& )(?=orderer"\]|fabric-ca-server start )""",
    re.MULTILINE,
)
_INIT = re.compile(r"^ {6}initContainers:\n(?:(?! {6}containers:).*\n)+(?= {6}containers:)", re.MULTILINE)
_SCRIPT = re.compile(r"^( +)args:\n\1- \|-\n", re.MULTILINE)
_ASKS_PEER = re.compile(r"^ +peer (?:channel join|lifecycle chaincode|chaincode invoke)|_CMD=\"peer ", re.MULTILINE)
_ANCHOR_JOB = re.compile(
    r"^(?P<condition>\{\{- if .*\n)(?s:.*)^ {6}containers:\n(?P<container> {6}- name: anchorpeer\n(?s:.*))",
    re.MULTILINE,
)
_ENDS_WITH_CONTAINERS = re.compile(r"\n {6}containers:(?:\n(?: {6}[- ].*| *))+\Z")
_VOLUME = r"^( +)- name: {name}\n\1  emptyDir:\n\1    medium: Memory\n"


def foreign_orderers(tree: Tree) -> Tree:
    """Create the directory for the certificate of another organization's orderer before it is written.

    The script does so only for orderers of its own organization. [fabric-genesis/templates/job.yaml]
    """
    folder = r"\$\{OUTPUT_PATH_PEER\}/\{\{ \$org\.name \}\}/orderers/\{\{ \$orderer\.name \}\}/tls"
    return replace_in_templates(
        tree,
        rf'^( +)(echo "\$CONFIG_FILE" \| base64 -d > )({folder})(/server\.crt)\n',
        r"\1mkdir -p \3\n\1\2\3\4\n",
        what="a certificate written for an orderer",
    )


def ingress_class(tree: Tree) -> Tree:
    """Use the class of the existing gateway, ``global.ingressClass``. The charts contain ``haproxy``."""
    patched = dict(tree)
    for path, text in templates(tree).items():
        patched_text = re.sub(
            r'^(\s*(?:ingressClassName|kubernetes\.io/ingress\.class): )"haproxy"\s*?$',
            r"\1{{ .Values.global.ingressClass | quote }}",
            text,
            flags=re.MULTILINE,
        )
        if patched_text != text:
            patched[path] = patched_text.encode()
    if patched == tree:
        raise UnexpectedError("no Ingress of class haproxy in its templates")
    return patched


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


def receive_blocks_directly(tree: Tree) -> Tree:
    """Let every peer get its blocks from the orderers, which is Fabric's default since 2.2. Apply it after `gossip_state`.

    With the chart's leader election, no peer of an organization commits a block for 15 to 20 s after the elected one
    stops. [fabric-peernode/templates/configmap.yaml]
    """
    for setting, old, new in (("USELEADERELECTION", "true", "false"), ("ORGLEADER", "false", "true")):
        name = f"CORE_PEER_GOSSIP_{setting}"
        tree = replace_in_templates(tree, f'{name}: "{old}"', f'{name}: "{new}"', what=name)
    return tree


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


def channel_metrics(tree: Tree) -> Tree:
    """Let peers and orderers publish the heights and consenters of their channels at their operations service.

    Fabric has metrics only if the configuration names a provider. [fabric-peernode and fabric-orderernode,
    templates/configmap.yaml]
    """
    return replace_in_templates(
        tree,
        r"^( +)(CORE|ORDERER)(_OPERATIONS_LISTENADDRESS: .*)\n",
        r"\g<0>\1\2_METRICS_PROVIDER: prometheus\n",
        what="address of the operations service",
    )


def stop_signal(tree: Tree) -> Tree:
    """Let the ledger programs receive SIGTERM from Kubernetes, so that they close their databases and exit at once.

    The charts start them as children of a shell, which does not forward the signal. Kubernetes killed each pod after
    its grace period of 30 s. [fabric-ca-server/templates/statefulset.yaml; fabric-peernode and fabric-orderernode,
    templates/node-statefulset.yaml]
    """
    patched, program_count = dict(tree), 0
    for path in ("templates/statefulset.yaml", "templates/node-statefulset.yaml"):
        text, count = _START.subn(r"\g<0>exec ", tree.get(path, b"").decode())
        if count:
            patched[path], program_count = text.encode(), program_count + count
    if program_count not in (
        1,
        2,
    ):  # an orderer; a peer and its CouchDB; a CA with and without a configuration of its own
        raise UnexpectedError(f"{program_count} ledger programs started by a shell in its templates")
    return patched


def peer_wait(tree: Tree) -> Tree:
    """Let Jobs wait up to two minutes for their peer. The scripts try once and fail.

    The peer's pod has no readiness probe, so it is ready before the peer listens. Its Service is headless: after a
    restart, its name can be unknown for 30 s, because the cluster's DNS caches the missing name.
    [fabric-channel-join/templates/join_channel.yaml; fabric-chaincode-*/templates,
    fabric-external-chaincode-install/templates]
    """
    patched, script_count = dict(tree), 0
    for path, text in templates(tree).items():
        head, mark, containers = text.partition("\n      containers:\n")
        if not mark or not _ASKS_PEER.search(containers):
            continue
        patched_containers, count = _SCRIPT.subn(rf"\g<0>\1  {PEER_WAIT_LINE}\n", containers)
        patched[path], script_count = (head + mark + patched_containers).encode(), script_count + count
    if script_count != 1:
        raise UnexpectedError(f"{script_count} scripts that query a peer in its templates")
    return patched


def one_join_job(tree: Tree) -> Tree:
    """Set the anchor peer in a second container of the Job that joins the channel.

    Helm runs the two hooks one after the other, although neither needs the other. For Fabric 2.5 only, whose container
    needs no further volume. Apply it after `peer_wait`. [fabric-channel-join/templates/join_channel.yaml, anchorpeer.yaml]
    """
    join_path, anchor_path = "templates/join_channel.yaml", "templates/anchorpeer.yaml"
    join_job = tree.get(join_path, b"").decode().rstrip()
    anchor_job = _ANCHOR_JOB.search(tree.get(anchor_path, b"").decode())
    if anchor_job is None or not _ENDS_WITH_CONTAINERS.search(join_job):
        raise UnexpectedError("no Jobs that join a channel and set an anchor peer in its templates")
    patched = {path: content for path, content in tree.items() if path != anchor_path}
    return {**patched, join_path: f"{join_job}\n{anchor_job['condition']}{anchor_job['container']}".encode()}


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


def every_orderer(tree: Tree) -> Tree:
    """Let the Job that creates a channel wait for each orderer, and fail if one is not in the channel afterwards.

    The script prints the error of an orderer that does not answer, continues with the next one and succeeds. Nothing
    would ever put this orderer into the channel.
    [fabric-osnadmin-channel-create/templates/osn_create_channel.yaml]
    """
    waiting, checking, ending = (
        text.replace("\\", r"\\")
        for text in (
            patched_scripts.ORDERER_WAIT_LINE,
            patched_scripts.ORDERER_ABSENT_LINE,
            patched_scripts.EVERY_ORDERER_LINE,
        )
    )
    patched = replace_in_templates(
        tree,
        r"^( +)CHANNEL_LIST_QUERY_RESPONSE=.*\n",
        rf"\1{waiting}\n\g<0>",
        what="a query for an orderer's channels",
    )
    return replace_in_templates(
        patched,
        r"^( +)( {2}echo \$CHANNEL_LIST_QUERY_RESPONSE\n +fi\n)( +\{\{- end \}\}\n)( +)(workingDir: )",
        rf"\1\2\1{checking}\n\3\4  {ending}\n\4\5",
        what="the end of a channel's script",
    )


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


def proxy_name(tree: Tree) -> Tree:
    """Add the host of a node's gRPC-Web port, ``<node>-proxy``, to the node's certificate.

    Browsers refuse the certificate otherwise. [fabric-catools/templates/configmap.yaml]
    """
    return replace_in_templates(
        tree,
        r'^( +CSR_HOSTS="\$\{CSR_HOSTS\},)(\$\{(?:ORDERER|PEER)_NAME\})(\.\$\{i\})"$',
        r'\1\2\3,\2-proxy\3"',
        what="names of a node's certificate",
        times=3,
    )


def own_programs(tree: Tree) -> Tree:
    """Let the enrolment and genesis Jobs install jq, curl and kubectl only if their image lacks one of them.

    Each Job downloads them from public hosts, which takes seconds, and longer in a cluster without a way there. It also
    takes kubectl for amd64 on every node. [fabric-catools/templates/job.yaml, fabric-genesis/templates/job.yaml]
    """
    architecture = "$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')"
    return replace_in_templates(
        replace_in_templates(tree, r"(?<=/bin/linux/)amd64(?=/kubectl;)", architecture, what="a download of kubectl"),
        r"^( +)(?:apt-get update --allow-releaseinfo-change\n +)?packages_to_install=.*\n +install_packages .*\n"
        r" +# Download kubectl binary\n +curl -LO .*\n +chmod u\+x kubectl .*\n",
        r"\1if ! { command -v jq && command -v curl && command -v kubectl; } >/dev/null; then\n\g<0>\1fi\n",
        what="programs installed by a Job",
    )


def vault_ca(tree: Tree) -> Tree:
    """Let the enrolment and genesis Jobs trust Vault's own CA, ``global.vault.tls``.

    All other pods of Fabric mount it over the public CAs, but curl in these two refuses Vault. With Bevel's images, they
    need the public CAs for their downloads first. [fabric-catools/templates/job.yaml, fabric-genesis/templates/job.yaml]
    """
    job_templates = {path: content for path, content in tree.items() if path.endswith("templates/job.yaml")}
    for pattern, new, patched_part in (
        (
            r"^( +)volumes:\n",
            r"\1volumes:\n\1{{- with .Values.global.vault.tls }}\n\1- name: own-vault-ca\n\1  secret:\n"
            r"\1    secretName: {{ . }}\n\1{{- end }}\n",
            "volumes of a Job",
        ),
        (
            r"^( +)volumeMounts:\n",
            r"\1volumeMounts:\n\1{{- if .Values.global.vault.tls }}\n\1- name: own-vault-ca\n"
            r"\1  mountPath: /own-vault-ca\n\1{{- end }}\n",
            "mounts of a Job",
        ),
        (
            r"^( +)\. /scripts/bevel-vault\.sh\n",
            r"\1{{- if .Values.global.vault.tls }}\n\1export CURL_CA_BUNDLE=/own-vault-ca/ca.crt.pem\n"
            r"\1{{- end }}\n\1. /scripts/bevel-vault.sh\n",
            "a script that talks to Vault",
        ),
    ):
        job_templates = replace_in_templates(job_templates, pattern, new, what=patched_part)
    return {**tree, **job_templates}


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


def start_couchdb_as_any_user(tree: Tree) -> Tree:
    """Leave the owners and modes of CouchDB's files to its image, which changes them only if it runs as root.

    Apply it after `close_peer_ports`. [fabric-peernode/templates/node-statefulset.yaml]
    """
    return replace_in_templates(
        tree, r"^ +ch(?:own|mod) .* /opt/couchdb.*\n", "", what="a change of CouchDB's files", times=5
    )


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


def remove_grpc_web_port(tree: Tree) -> Tree:
    """Remove the port and the route of a node without a gRPC-Web proxy. [fabric-orderernode and fabric-peernode, templates/service.yaml]"""
    tree = replace_in_templates(
        tree, r"^  - (?:.*\n    )?name: grpc-web\n(?:    .*\n)*?    port: 7443\n", "", what="the port of gRPC-Web"
    )
    return replace_in_templates(
        tree, r"^  - host: \S+ \S+ \S+-proxy\..*\n(?:    .*\n)+? +number: 7443\n", "", what="the route of gRPC-Web"
    )


def package_source_only(tree: Tree) -> Tree:
    """Let the Job package a chaincode's source without downloading `dep`, Java and Gradle. The peer builds Java chaincodes itself.

    [fabric-chaincode-install/templates/install_chaincode.yaml]
    """
    for what, pattern, new, times in (
        ("the download of dep", r" && curl https://\S+/install\.sh \| sh", "", 1),
        ("a call of dep", r" && dep ensure", "", 2),
        ("a key for SSH, which the clone does not use", r"^ +ssh-keyscan .*\n", "", 1),
        (
            "the build with Gradle",
            r'^( +)packages_to_install="openjdk8"\n(?:.*\n)+? +CC_SRC_PATH=\S+/build/install/.*\n',
            r'\1CC_SRC_PATH="$GOPATH/src/github.com/chaincode"\n',
            1,
        ),
    ):
        tree = replace_in_templates(tree, pattern, new, what=what, times=times)
    return tree


def utf8_subject(tree: Tree) -> Tree:
    """Let openssl read the CA's subject as UTF-8, so that company names keep their letters.

    [fabric-ca-server/templates/statefulset.yaml]
    """
    return replace_in_templates(
        tree, r'-subj (?="\$\{CA_SUBJECT\}")', "-utf8 -subj ", what="the request for the CA's certificate"
    )


#: by the names in release steps
PATCHES = {
    UTF8_SUBJECT: utf8_subject,
    FOREIGN_ORDERERS: foreign_orderers,
    INGRESS_CLASS: ingress_class,
    VAULT_CA: vault_ca,
    CCAAS_BUILDER: ccaas_builder,
    CHAINCODE_MATERIAL: chaincode_material,
    CHAINCODE_PACKAGE: chaincode_package,
    GOSSIP_STATE: gossip_state,
    STOP_SIGNAL: stop_signal,
    METRICS: channel_metrics,
    PROXY_NAME: proxy_name,
    PEER_WAIT: peer_wait,
    INIT_ONCE: init_once,
    OWN_PROGRAMS: own_programs,
    KEPT_APPROVAL: kept_approval,
    EVERY_ORDERER: every_orderer,
    DIRECT_BLOCKS: receive_blocks_directly,
    ONE_JOIN_JOB: one_join_job,
    CLI_STOP: stop_cli_quickly,
    GOSSIP_ENDPOINT: announce_peer_name,
    COUCHDB_ANY_USER: start_couchdb_as_any_user,
    IMAGE_SETTINGS: use_image_settings,
    NO_GRPC_WEB: remove_grpc_web_port,
    SOURCE_PACKAGE: package_source_only,
    **closing_patches.PATCHES,
    **patches.PATCHES,
}
