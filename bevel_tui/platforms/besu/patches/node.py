"""Patches for the besu-node chart. Patches that also apply to GoQuorum are in `ethereum.patches`."""

from __future__ import annotations

import json
import re
from pathlib import Path
from textwrap import indent

from bevel_tui.charts.chart_files import Tree, replace_in, replace_in_templates
from bevel_tui.charts.patches import define_patch
from bevel_tui.platforms import besu
from bevel_tui.platforms.besu import allowlist, chain_rules
from bevel_tui.platforms.besu.containers import LIVENESS, STARTUP, UNREADY_ADDRESSES
from bevel_tui.platforms.besu.versions import CURRENT_OPTIONS, FOREST, LEGACY_ENCODING, NO_PRIVACY_APIS, PRIVACY_APIS
from bevel_tui.platforms.common.patches.replacements import with_script
from bevel_tui.platforms.ethereum import rpc_interfaces
from bevel_tui.platforms.ethereum.patch_names import (
    BALANCE_CHECK_VARIABLE,
    CHAIN_RULES,
    DIRECT_PEERS,
    GAS_TARGET,
    JAVA_BASE64,
    KEYS_ONCE,
    NO_BALANCE_CHECK,
    PEER_NAMES,
    PEER_RETRY,
    PEERS_VARIABLE,
    READ_KEY_FUNCTION,
    RELAXED_LIVENESS,
    SAVED_POOL,
    SEQUENCED_POOL,
    SETTINGS_CHECKSUM,
    SHORT_ENODE,
    STARTUP_PROBE,
    STOP_SIGNAL,
)
from bevel_tui.text.shell import read_script

_KEY_TOOL = re.compile(
    r"^( *)FOLDER_PATH=\$\(quorum-genesis-tool (?:.*\\\n)+.*\n(?:.*\n){0,2}?.*nodekey\.pub > /tmp/enode\n", re.MULTILINE
)
_KEYS_EXIST = """\
name={{ template "besu-node.fullname" . }}
{{- if eq .Values.global.vault.type "hashicorp" }}
vaultBevelFunc "readJson" "${VAULT_SECRET_ENGINE}/${VAULT_SECRET_PREFIX}/$name-keys"
{{- else }}
SECRETS_AVAILABLE=$(kubectl get secret $name-keys --namespace {{ .Release.Namespace }} > /dev/null && echo yes)
{{- end }}
if [ "$SECRETS_AVAILABLE" = yes ] && kubectl get configmap $name-address --namespace {{ .Release.Namespace }}; then
  echo "The keys of $name exist."
else
"""
_REGISTRATION = r"^( *)update_peers_configmap /tmp/enode$"
_READ_STORED_KEY = f"""\
function {READ_KEY_FUNCTION} {{
  for attempt in $(seq 10); do
    kubectl get secret $name-keys --namespace {{{{ .Release.Namespace }}}} -o json | jq -j '.data.enode // ""' |
      base64 --decode > /tmp/enode
    [ -s /tmp/enode ] && return 0
    sleep 2
  done
  echo "Secret $name-keys cannot be read."
  exit 1
}}
{READ_KEY_FUNCTION}
"""
_NODE = "templates/node-statefulset.yaml"
#: the line that starts Besu
_START = r"^( +)exec(?= /opt/besu/|$)"
_CONFIG = "templates/besu-config-configmap.yaml"
#: Before 24.5.1, the metadata only holds a version number, which is 1 for Forest [besu: DatabaseMetadata.java]
_KEEP_FOREST = (
    """if grep -Eqs 'FOREST|^[{]"version":1[,}]' {{ .Values.node.besu.dataPath }}/DATABASE_METADATA.json; """
    "then export BESU_DATA_STORAGE_FORMAT=FOREST; fi"
)
#: a custom image that lacks one of the programs starts with the whole list
_START_LATE_PEERS = f"""\
live_peers=/config/static/static-nodes.json
all_peers=${{{PEERS_VARIABLE}:-$live_peers}}
admin_ports="{rpc_interfaces.ADMINISTRATION_PORT} {{{{ .Values.node.besu.rpc.port }}}}"
proxy_folder={rpc_interfaces.IPC_FOLDER}
if hash bash getent paste seq stat timeout && print_available_peers >/tmp/available-peers.json; then
  export {PEERS_VARIABLE}=/tmp/available-peers.json
  add_late_peers /tmp/available-peers.json &
  announce_restored_pools {{{{ .Values.node.besu.dataPath }}}} &
fi
"""


def _replace_if_found(tree: Tree, path: str, pattern: str, new: str) -> Tree:
    """Replace `pattern` if it is present.

    A missing match is not an error, because a custom chart may already have the fix.
    """
    if path not in tree:
        return tree
    return {**tree, path: re.sub(pattern, new, tree[path].decode(), flags=re.MULTILINE).encode()}


@define_patch(
    KEYS_ONCE,
    "besu-node",
    revision=2,
    reason="A node that is installed during an outage of the API server can be listed with a wrong key, and gets no peers.",
)
def keys_once(tree: Tree) -> Tree:
    """Make a Besu node's hook generate keys only if the node has none, and register the key that its Secret holds.

    The genesis Job generates the validators' keys. The upstream hook still spends many seconds generating another set,
    which it then discards. It registers that set's key if it fails to create the Secret, as when an earlier pod of the
    hook has just done so. [besu-node/templates/node-hooks-pre-install.yaml]
    """
    path = "templates/node-hooks-pre-install.yaml"
    text = tree.get(path, b"").decode()
    matches = list(_KEY_TOOL.finditer(text))
    if len(matches) != 1:  # a modified chart still works without this patch, just more slowly
        return tree
    (match,) = matches
    block = indent(_KEYS_EXIST, match[1]) + indent(match[0], "  ") + f"{match[1]}fi\n"
    tree = {**tree, path: f"{text[: match.start()]}{block}{text[match.end() :]}".encode()}
    return _replace_if_found(tree, path, _REGISTRATION, indent(_READ_STORED_KEY, r"\g<1>") + r"\g<0>")


@define_patch(PEER_RETRY, "besu-node")
def shorten_peer_retry(tree: Tree) -> Tree:
    """Make a Besu node redial its disconnected static peers every 5 seconds instead of every 60.

    Validators never dial the member nodes of other organizations, because they don't know about them. So if a member
    starts before the validators, or its gateway restarts, it has no peers until it redials.
    [besu-node/templates/node-statefulset.yaml]
    """
    path = "templates/node-statefulset.yaml"
    variable = r'\1- name: BESU_XP2P_CHECK_MAINTAINED_CONNECTIONS_FREQUENCY\n\1  value: "5"\n\g<0>'
    text, count = re.subn(r"^( +)- name: POD_IP$", variable, tree.get(path, b"").decode(), flags=re.MULTILINE)
    # a modified chart still works without this patch, just more slowly
    return {**tree, path: text.encode()} if count == 1 else tree


@define_patch(CURRENT_OPTIONS, "besu-node", after=(STOP_SIGNAL,))
def drop_removed_options(tree: Tree) -> Tree:
    """Remove the options that newer Besu versions reject, and let a node open existing data in Forest format.

    The node detects the format from its volume at startup, because an exported chart cannot know which format a running
    node uses. [besu-node/templates/node-statefulset.yaml, besu-config-configmap.yaml]
    """
    tree = _replace_if_found(tree, _NODE, r" --miner-enabled=false| --Xnat-kube-service-name=\{\{[^}]*\}\}", "")
    tree = _replace_if_found(tree, _NODE, _START, rf"\1{_KEEP_FOREST}\n\g<0>")
    return _replace_if_found(tree, _CONFIG, r"^ +privacy-onchain-groups-enabled=.*\n", "")


@define_patch(
    NO_PRIVACY_APIS,
    "besu-node",
    after=(
        rpc_interfaces.RPC_PROXY,
        rpc_interfaces.TOKEN_PROXY,
    ),
)
def drop_privacy_apis(tree: Tree) -> Tree:
    """Remove the private transaction APIs from the API lists in the values, including those of an adopted release.
    [besu-node/templates/besu-config-configmap.yaml]
    """
    removed = " ".join(f'"{api}"' for api in PRIVACY_APIS)
    apis = r"\{\{ (\.Values\.node\.besu\.(?:rpc|ws)\.api) \}\}"
    tree = _replace_if_found(tree, _CONFIG, apis, rf"{{{{ without (fromJsonArray \1) {removed} | toJson }}}}")
    return _replace_if_found(tree, _NODE, f",{','.join(PRIVACY_APIS)},", ",")


@define_patch(FOREST, "besu-node")
def keep_forest(tree: Tree) -> Tree:
    """Store data in the Forest format. [besu-node/templates/besu-config-configmap.yaml]"""
    if b"data-storage-format" in tree.get(_CONFIG, b""):
        return tree
    return replace_in_templates(
        tree, r"^( +)data-path=.*\n", r'\g<0>\1data-storage-format="FOREST"\n', what="data-path"
    )


@define_patch(LEGACY_ENCODING, "besu-node")
def use_legacy_encoding(tree: Tree) -> Tree:
    """Make a validator send proposals that versions before 26.1.0 can read, so that the quorum survives an upgrade.

    Newer versions read both encodings. The option will eventually be removed, so it is set as an environment variable,
    which Besu ignores if it is unknown. [besu-node/templates/node-statefulset.yaml]
    """
    variable = r'\1- name: BESU_XBFT_LEGACY_PROTOCOL_ENCODING\n\1  value: "true"\n\g<0>'
    return replace_in(tree, _NODE, r"^( +)- name: POD_IP$", variable, what="the variable POD_IP")


@define_patch(UNREADY_ADDRESSES, "besu-node")
def publish_unready_addresses(tree: Tree) -> Tree:
    """Publish the DNS name of a node's pod before the pod is ready.

    Besu resolves its peers only once, before it becomes ready, so nodes that start together would otherwise never
    connect. [besu-node/templates/node-service.yaml]
    """
    service = "templates/node-service.yaml"
    field = r"\g<0>  publishNotReadyAddresses: true\n"
    return replace_in(tree, service, r"^  type: ClusterIP\n", field, what="the Service type")


@define_patch(SHORT_ENODE, "besu-node")
def shorten_enode(tree: Tree) -> Tree:
    """Omit the cluster domain from the enode URL if there is no gateway, so that it resolves in any cluster.

    The name keeps ``.svc``. Otherwise it would end with the namespace, which can start with a digit, and Java rejects a
    hostname whose last label starts with a digit. [besu-node/templates/_helpers.tpl]
    """
    return _replace_if_found(tree, "templates/_helpers.tpl", r"\.svc\.cluster\.local\b", ".svc")


@define_patch(allowlist.PEER_FILTER, "besu-node")
def add_peer_filter(tree: Tree) -> Tree:
    """Put the allowlist in front of the p2p port. [besu-node/templates/node-statefulset.yaml, besu-config-configmap.yaml]"""
    lines = "".join(rf"\1{line}\n" for line in allowlist.LOOPBACK_ONLY)
    tree = replace_in(tree, _CONFIG, r"^( +)p2p-port=.*\n", lines, what="p2p-port")
    container = json.dumps(allowlist.build_filter("SCRIPT")).replace(
        '"SCRIPT"', '{{ .Files.Get "files/peer_filter.js" | toJson }}'
    )
    tree = replace_in(tree, _NODE, r"^( +)volumes:\n", rf"\1- {container}\n\g<0>", what="the pod's volumes")
    return with_script(tree, besu.__file__, "peer_filter.js")


@define_patch(SETTINGS_CHECKSUM, "besu-node")
def add_settings_checksum(tree: Tree) -> Tree:
    """Restart the pod when config.toml changes, because Besu only reads it at startup.
    [besu-node/templates/node-statefulset.yaml]
    """
    checksum = f'{{{{ include (print $.Template.BasePath "/{Path(_CONFIG).name}") . | sha256sum }}}}'
    annotation = rf"\1checksum/config: {checksum}\n\g<0>"
    return replace_in(tree, _NODE, r"^( +)prometheus\.io/scrape: ", annotation, what="the pod's annotations")


@define_patch(DIRECT_PEERS, "besu-node", after=(STOP_SIGNAL, CURRENT_OPTIONS))
def dial_own_nodes_directly(tree: Tree) -> Tree:
    """Make nodes in the same namespace connect to each other directly instead of through the gateway.

    Otherwise, losing a gateway pod would stall consensus for a minute or two. The ConfigMap with the peer list keeps
    the public hostnames, because other organizations copy it. [besu-node/templates/node-statefulset.yaml]
    """
    script = read_script(besu.__file__, "direct_peers.sh") + (
        'list_direct_peers /config/static/static-nodes.json "{{ .Values.global.proxy.externalUrlSuffix }}" '
        "{{ .Values.node.besu.p2p.port }} >/tmp/static-nodes.json &&\n"
        f"  export {PEERS_VARIABLE}=/tmp/static-nodes.json\n"
    )
    return _replace_if_found(tree, _NODE, _START, indent(script, r"\g<1>") + r"\g<0>")


@define_patch(RELAXED_LIVENESS, "besu-node")
def relax_liveness_probe(tree: Tree) -> Tree:
    """Replace the chart's liveness probe, which times out after only one second.
    [besu-node/templates/node-statefulset.yaml]
    """
    return _replace_if_found(
        tree, _NODE, r"^( +)livenessProbe:\n(?:\1 .*\n)+", rf"\1livenessProbe: {json.dumps(LIVENESS)}\n"
    )


@define_patch(STARTUP_PROBE, "besu-node", after=(RELAXED_LIVENESS,))
def add_startup_probe(tree: Tree) -> Tree:
    """Add a startup probe, so that the liveness probe does not kill a node that is still starting.
    [besu-node/templates/node-statefulset.yaml]
    """
    return _replace_if_found(tree, _NODE, r"^( +)livenessProbe:", rf"\1startupProbe: {json.dumps(STARTUP)}\n\g<0>")


@define_patch(SAVED_POOL, "besu-node", after=(STOP_SIGNAL,))
def save_pending_transactions(tree: Tree) -> Tree:
    """Make a node save its pending transactions to its volume on shutdown. [besu-node/templates/node-statefulset.yaml]"""
    return _replace_if_found(tree, _NODE, _START, r"\1export BESU_TX_POOL_ENABLE_SAVE_RESTORE=true\n\g<0>")


@define_patch(SEQUENCED_POOL, "besu-node")
def drop_layered_pool_option(tree: Tree) -> Tree:
    """Remove the option that Besu rejects with the sequenced pool. [besu-node/templates/besu-config-configmap.yaml]"""
    return _replace_if_found(tree, _CONFIG, r"^ +tx-pool-layer-max-capacity=.*\n", "")


@define_patch(JAVA_BASE64, "besu-node", after=(STOP_SIGNAL, SAVED_POOL))
def avoid_native_base64(tree: Tree) -> Tree:
    """Disable the JVM's Base64 intrinsics.

    The image's entrypoint may do this too, but the chart bypasses it. [besu-node/templates/node-statefulset.yaml]
    """
    return _replace_if_found(tree, _NODE, _START, r'\1export JAVA_OPTS="-XX:-UseBASE64Intrinsics $JAVA_OPTS"\n\g<0>')


@define_patch(NO_BALANCE_CHECK, "besu-node", after=(STOP_SIGNAL,))
def disable_balance_check(tree: Tree) -> Tree:
    """Allow free transactions from accounts with no balance, unless the preset's `env` overrides the setting.
    [besu-node/templates/node-statefulset.yaml]
    """
    line = rf'\1export {BALANCE_CHECK_VARIABLE}="${{{BALANCE_CHECK_VARIABLE}:-false}}"\n\g<0>'
    return _replace_if_found(tree, _NODE, _START, line)


@define_patch(
    PEER_NAMES,
    "besu-node",
    after=(STOP_SIGNAL, CURRENT_OPTIONS, DIRECT_PEERS),
    revision=2,
    reason="A node that starts during a long DNS outage stays isolated, and transactions that an isolated node accepts stay pending.",
)
def add_late_peers(tree: Tree) -> Tree:
    """Start Besu with the peers that resolve and are listening, and add the others as soon as they are.

    After it has caught up, the node also announces the transactions that it accepted while it was isolated.
    The admin API is on the proxy's port in a closed organization, and otherwise on the node's.
    [besu-node/templates/node-statefulset.yaml]
    """
    functions = read_script(besu.__file__, "late_peers.sh") + read_script(besu.__file__, "restored_pool.sh")
    script = functions + _START_LATE_PEERS
    return _replace_if_found(tree, _NODE, _START, indent(script.replace("\\", "\\\\"), r"\g<1>") + r"\g<0>")


@define_patch(
    CHAIN_RULES, "besu-node", after=(STOP_SIGNAL, CURRENT_OPTIONS, rpc_interfaces.RPC_PROXY, rpc_interfaces.TOKEN_PROXY)
)
def apply_chain_rules(tree: Tree) -> Tree:
    """Start Besu with the rule changes from the Helm value ``chainRules``. [besu-node/templates/node-statefulset.yaml]"""
    former, latest, withdraw_at, secret = (
        f"{{{{ .Values.chainRules.{name} }}}}" for name in ("former", "latest", "withdrawAt", "secret")
    )
    call = chain_rules.format_call(former, latest, withdraw_at, "{{ .Values.node.besu.dataPath }}")
    script = f"{read_script(besu.__file__, 'apply_chain_rules.sh')}{call}\n".replace("\\", "\\\\")
    tree = replace_in(tree, _NODE, _START, indent(script, r"\g<1>") + r"\g<0>", what="the command that starts Besu")
    mount = rf"\1- {{name: chain-rules, mountPath: {chain_rules.CONFIRMATION_FOLDER}, readOnly: true}}\n\g<0>"
    tree = replace_in(tree, _NODE, r"^( +)- name: genesis\n +mountPath:", mount, what="the genesis mount")
    volume = rf"\1- name: chain-rules\n\1  secret:\n\1    secretName: {secret}\n\1    optional: true\n\g<0>"
    return replace_in(tree, _NODE, r"^( +)- name: genesis\n +configMap:", volume, what="the genesis volume")


@define_patch(GAS_TARGET, "besu-node", after=(STOP_SIGNAL,))
def set_gas_target(tree: Tree) -> Tree:
    """Set the node's target gas limit from the Helm value ``gasTarget``. [besu-node/templates/node-statefulset.yaml]"""
    line = r"\1export BESU_TARGET_GAS_LIMIT={{ .Values.gasTarget }}\n\g<0>"
    return replace_in(tree, _NODE, _START, line, what="the command that starts Besu")
