"""Patches for the charts that generate the genesis block, create a channel, and join it."""

from __future__ import annotations

import re
import textwrap

from bevel_tui.charts.chart_files import PatchMismatchError, Tree, replace_all, replace_in_templates, templates
from bevel_tui.charts.patches import define_patch
from bevel_tui.platforms.fabric import chart_names
from bevel_tui.platforms.fabric.charts import patch_names, patched_scripts
from bevel_tui.platforms.fabric.charts.chart_facts import PEER_WAIT_LINE
from bevel_tui.platforms.fabric.charts.failover import ANCHOR_FROM_PEER_LINE, BLOCK_FROM_PEER_LINE
from bevel_tui.platforms.fabric.charts.orderer_roots import ALL_ROOTS, GENESIS_ROOTS, ROOT_PREFIX, ROOTS

_SCRIPT = re.compile(r"^( +)args:\n\1- \|-\n", re.MULTILINE)
_PEER_COMMAND = re.compile(r"^ +peer (?:channel join|lifecycle chaincode)", re.MULTILINE)
_ANCHOR_JOB = re.compile(
    r"^(?P<condition>\{\{- if .*\n)(?s:.*)^ {6}containers:\n(?P<container> {6}- name: anchorpeer\n(?s:.*))",
    re.MULTILINE,
)
_JOIN_VARIABLES = """\
        - name: ORDERERS
          value: "{{ range .Values.orderers }}{{ .name }}={{ .adminAddress }} {{ end }}"
        - name: CONSENTERS
          value: {{ .Values.consenters | default list | join " " | quote }}
        - name: CORE_PEER_LOCALMSPID
          value: {{ .Values.orderer.localMspId | quote }}
"""
_BATCH_SETTINGS = b"""\
    {{- with $channel.batch }}
      BatchTimeout: {{ .timeout }}
      BatchSize:
        MaxMessageCount: {{ int .max_messages }}
        AbsoluteMaxBytes: 98 MB
        PreferredMaxBytes: {{ int .preferred_kib }} KB
    {{- end }}
"""
_ENDS_WITH_CONTAINERS = re.compile(r"\n {6}containers:(?:\n(?: {6}[- ].*| *))+\Z")


@define_patch(patch_names.FOREIGN_ORDERERS, chart_names.GENESIS)
def foreign_orderers(tree: Tree) -> Tree:
    """Create the directory for another organization's orderer certificate before writing to it.

    The unpatched script only does this for its own organization's orderers. [fabric-genesis/templates/job.yaml]
    """
    folder = r"\$\{OUTPUT_PATH_PEER\}/\{\{ \$org\.name \}\}/orderers/\{\{ \$orderer\.name \}\}/tls"
    return replace_in_templates(
        tree,
        rf'^( +)(echo "\$CONFIG_FILE" \| base64 -d > )({folder})(/server\.crt)\n',
        r"\1mkdir -p \3\n\1\2\3\4\n",
        what="the command that writes an orderer's certificate",
    )


@define_patch(patch_names.MSP_IDS, chart_names.GENESIS)
def use_custom_msp_ids(tree: Tree) -> Tree:
    """Take MSP IDs from the ``mspIds`` value, instead of always appending ``MSP`` to the organization's name.

    [fabric-genesis/files/configtx_2_2.tpl, configtx_2_5.tpl; templates/job.yaml]
    """
    stated = rb'{{ get $.Values.mspIds \1 | default (print \1 "MSP") }}'
    patched = dict(tree)
    for path in ("files/configtx_2_2.tpl", "files/configtx_2_5.tpl", "templates/job.yaml"):
        # without quotes, YAML would read an ID such as NO as a boolean
        quoted = re.sub(rb"(?m)(?<=: )\{\{ \$org\.name \}\}MSP$", rb'"\g<0>"', tree.get(path, b""))
        patched[path], count = re.subn(rb"\{\{ (\$org\.name|\$participant)(?: \| lower)? \}\}MSP\b", stated, quoted)
        if not count:
            raise PatchMismatchError(f"{path} does not contain an MSP ID")
    return patched


@define_patch(patch_names.GENESIS_BATCH, chart_names.GENESIS)
def set_genesis_batch(tree: Tree) -> Tree:
    """Take a channel's batch settings from its ``batch`` value. The unpatched chart has the same ones for all channels.

    [fabric-genesis/files/configtx_2_5.tpl]
    """
    path = "files/configtx_2_5.tpl"
    defaults = b"      <<: *OrdererDefaults\n"
    if tree.get(path, b"").count(defaults) != 1:
        raise PatchMismatchError(f"{path} does not contain a channel's orderer settings")
    return {**tree, path: tree[path].replace(defaults, defaults + _BATCH_SETTINGS)}


@define_patch(patch_names.EVERY_ORDERER, chart_names.OSNADMIN)
def every_orderer(tree: Tree) -> Tree:
    """Make the channel creation Job wait for each orderer, and fail if any of them has not joined afterwards.

    If an orderer does not respond, the unpatched script prints the error, moves on and still succeeds, so that orderer
    never joins the channel.
    [fabric-osnadmin-channel-create/templates/osn_create_channel.yaml]
    """
    waiting = patched_scripts.ORDERER_WAIT_LINE.replace("\\", r"\\")
    checking = patched_scripts.ORDERER_ABSENT_LINE.replace("\\", r"\\")
    ending = patched_scripts.EVERY_ORDERER_LINE.replace("\\", r"\\")
    script_end = r"^( +)( {2}echo \$CHANNEL_LIST_QUERY_RESPONSE\n +fi\n)( +\{\{- end \}\}\n)( +)(workingDir: )"
    return replace_all(
        tree,
        ("a query for an orderer's channels", r"^( +)CHANNEL_LIST_QUERY_RESPONSE=.*\n", rf"\1{waiting}\n\g<0>", 1),
        ("the end of the channel creation script", script_end, rf"\1\2\1{checking}\n\3\4  {ending}\n\4\5", 1),
    )


@define_patch(patch_names.LATEST_JOIN_BLOCK, chart_names.OSNADMIN, after=(patch_names.EVERY_ORDERER,))
def latest_join_block(tree: Tree) -> Tree:
    """Replace the script of the channel creation Job with one that joins from the latest configuration block.

    The unpatched script joins from block 0. With ``addOrderer``, it asks only one orderer, needs a leader, and trusts
    only its own organization. [fabric-osnadmin-channel-create/templates/osn_create_channel.yaml]
    """
    script = textwrap.indent(patched_scripts.read_join_script(), " " * 10).replace("\\", r"\\")
    return replace_in_templates(
        tree,
        r"^( +- name: ADD_ORDERER\n.*\n)( +command: .*\n +args:\n +- \|-\n)(?s:.*?)^( +workingDir: )",
        rf"\1{_JOIN_VARIABLES}\2{script}\n\3",
        what="the channel creation script",
    )


@define_patch(patch_names.ADDED_ROOTS, chart_names.OSNADMIN, after=(patch_names.LATEST_JOIN_BLOCK,))
def trust_added_roots(tree: Tree) -> Tree:
    """Let the channel creation Job ask the orderers of organizations that were admitted after block 0.

    [fabric-osnadmin-channel-create/templates/osn_create_channel.yaml]
    """
    each = r"\1{{- range .Values.addedRoots }}\n\1- name: root-{{ . }}\n\1  %s\n\1{{- end }}\n\g<0>"
    volumes = each % f"configMap:\\n\\1    name: {ROOT_PREFIX}{{{{ . }}}}\\n\\1    optional: true"
    mounts = each % f"mountPath: {ROOTS}/{{{{ . }}}}"
    return replace_all(
        tree,
        ("the trusted roots", re.escape(GENESIS_ROOTS), ALL_ROOTS, 1),
        ("the certificates' volume", r"^( +)- name: certificates\n +emptyDir:", volumes, 1),
        ("the certificates' mount", r"^( +)- name: certificates\n +mountPath: /opt/", mounts, 1),
    )


@define_patch(patch_names.ORDERER_CA_BY_ADDRESS, chart_names.CHANNEL_JOIN, chart_names.PEER)
def choose_orderer_ca_by_address(tree: Tree) -> Tree:
    """Mount the CA of the orderer that the join Job or the CLI connects to.

    The unpatched charts mount the organization's own as soon as it has enrolled an orderer.
    [fabric-channel-join/templates/_helpers.tpl, fabric-cli/templates/_helpers.tpl]
    """
    address = ".Values.peer.ordererAddress" if "templates/join_channel.yaml" in tree else ".Values.ordererAddress"
    return replace_in_templates(
        tree,
        r'lookup "v1" "ConfigMap" \.Release\.Namespace "orderer-tls-cacert"',
        f'regexMatch (printf "^[^.]+[.]%s[.:]" .Release.Namespace) {address}',
        what="the lookup of the orderers' CA",
    )


@define_patch(patch_names.BLOCK_FROM_PEER, chart_names.CHANNEL_JOIN)
def fetch_block_from_peer(tree: Tree) -> Tree:
    """Let a further peer get block 0 from its organization's first peer if the orderer does not respond.

    [fabric-channel-join/templates/join_channel.yaml]
    """
    return replace_in_templates(
        tree,
        r"^( +)CHANNEL_JOIN=\$\(peer channel list",
        rf"\1{BLOCK_FROM_PEER_LINE}\n\g<0>",
        what="the list of channels",
    )


@define_patch(patch_names.ANCHOR_FROM_PEER, chart_names.CHANNEL_JOIN)
def read_anchor_from_peer(tree: Tree) -> Tree:
    """Ask the peer whether it is an anchor peer already, so that a stopped network resumes without the Job's orderer.

    [fabric-channel-join/templates/anchorpeer.yaml]
    """
    return replace_in_templates(
        tree,
        r"^( +)peer channel fetch config ",
        rf"\1{PEER_WAIT_LINE}\n\1{ANCHOR_FROM_PEER_LINE}\n\g<0>",
        what="the query for the channel's configuration",
    )


@define_patch(patch_names.PEER_WAIT, chart_names.CHANNEL_JOIN, chart_names.INSTALL)
def peer_wait(tree: Tree) -> Tree:
    """Make Jobs wait up to two minutes for their peer, instead of failing on the first attempt.

    The peer's pod has no readiness probe, so it becomes ready before the peer is listening. Also, its Service is
    headless, so its name may not resolve for 30 s after a restart, because cluster DNS caches the negative response.
    [fabric-channel-join/templates/join_channel.yaml; fabric-chaincode-install/templates]
    """
    patched = dict(tree)
    script_count = 0
    for path, text in templates(tree).items():
        head, mark, containers = text.partition("\n      containers:\n")
        if not mark or not _PEER_COMMAND.search(containers):
            continue
        patched_containers, count = _SCRIPT.subn(rf"\g<0>\1  {PEER_WAIT_LINE}\n", containers)
        patched[path] = (head + mark + patched_containers).encode()
        script_count += count
    if script_count != 1:
        raise PatchMismatchError(f"its templates have {script_count} scripts that query a peer, expected 1")
    return patched


@define_patch(patch_names.ONE_JOIN_JOB, chart_names.CHANNEL_JOIN, after=(patch_names.PEER_WAIT,))
def one_join_job(tree: Tree) -> Tree:
    """Set the anchor peer in a second container of the channel join Job, instead of in a separate Job.

    Helm would run the two hooks one after the other, although they are independent. The patch is only for Fabric 2.5,
    where the container needs no extra volume. [fabric-channel-join/templates/join_channel.yaml, anchorpeer.yaml]
    """
    join_path = "templates/join_channel.yaml"
    anchor_path = "templates/anchorpeer.yaml"
    join_job = tree.get(join_path, b"").decode().rstrip()
    anchor_job = _ANCHOR_JOB.search(tree.get(anchor_path, b"").decode())
    if anchor_job is None or not _ENDS_WITH_CONTAINERS.search(join_job):
        raise PatchMismatchError("its templates do not contain the channel join and anchor peer Jobs")
    patched = {path: content for path, content in tree.items() if path != anchor_path}
    return {**patched, join_path: f"{join_job}\n{anchor_job['condition']}{anchor_job['container']}".encode()}
