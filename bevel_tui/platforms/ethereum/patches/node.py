"""Patches that apply to both besu-node and quorum-node."""

from __future__ import annotations

import re
from itertools import pairwise
from textwrap import indent

from bevel_tui.charts.chart_files import (
    PatchMismatchError,
    Tree,
    replace_in_templates,
    templates,
)
from bevel_tui.charts.patches import define_patch
from bevel_tui.platforms.ethereum.expected.expected_objects import (
    ADD_PEER_FUNCTION,
    CONCURRENT_PEER_UPDATES,
    ROUTE_TIMEOUT,
    ROUTE_TIMEOUT_MS,
)
from bevel_tui.platforms.ethereum.patch_names import (
    DROP_WS_MAPPING,
    STOP_SIGNAL,
)

_OLD_ENTRY = re.compile(
    r'^( *)function update_peers_configmap \{\n(?:.*\n)*?\1\}\n|^( *)quorum_peers_configmap="quorum-peers"\n(?:.*\n)*?\2fi\n',
    re.MULTILINE,
)
_NEW_ENTRY = """\
function ENTER {
  for attempt in $(seq 120); do
    if kubectl get configmap PLATFORM-peers --namespace {{ .Release.Namespace }} -o json > /tmp/read.json; then
      jq --arg peer "$1" --arg own '@(PLATFORM-node-)?{{ .Release.Name }}(-0)?[.]' '.data["static-nodes.json"] |=
        (fromjson | map(select(test($own) | not)) + [$peer] | unique | tojson)' /tmp/read.json > /tmp/entered.json
      kubectl replace --validate=false -f /tmp/entered.json && return 0
    else
      kubectl create configmap PLATFORM-peers --namespace {{ .Release.Namespace }} \\
        --from-literal=static-nodes.json='["'"$1"'"]' && return 0
    fi
    sleep 0.$((RANDOM % 4 + 1))
  done
  echo "ConfigMap PLATFORM-peers cannot be changed."
  exit 1
}
"""
_CALLS = {
    "besu": """\
function update_peers_configmap {
  ENTER "enode://$(<$1)@{{ include "besu-node.enodeURL" . }}?discport=0"
}
""",
    "quorum": """\
ENTER "enode://$node_key_pub@{{ include "quorum-node.enodeURL" . }}?discport=0"
""",
}
_DOCUMENT = re.compile(r"^---[ \t]*\n", re.MULTILINE)
_ACTION = re.compile(r"\{\{-?\s*(?:if|else|end|with|range|define|block)\b")


@define_patch(STOP_SIGNAL, "besu-node", "quorum-node")
def stop_signal(tree: Tree) -> Tree:
    """Make SIGTERM reach the node and the transaction manager, so that they close their databases and exit promptly.

    The charts start them as children of a shell that does not forward the signal, so Kubernetes kills each pod after
    its 30-second grace period. The ``exec`` in besu-node has no effect, because the command starts on the next line.
    [(besu|quorum)-node/templates/node-statefulset.yaml, (besu|quorum)-tessera-node/templates/statefulset.yaml]
    """
    return replace_in_templates(
        tree,
        r"^( +)(?:exec\n +)?(?=/opt/besu/bin/besu \\\n|geth \\\n|/tessera/bin/tessera )",
        r"\1exec ",
        what="a ledger process started by a shell",
        times=2,
    )


@define_patch(CONCURRENT_PEER_UPDATES, "besu-node", "quorum-node")
def peers_at_once(tree: Tree) -> Tree:
    """Make it safe for several nodes' hooks to add themselves to the list of static peers concurrently.

    The upstream hooks read the ConfigMap, edit the list and overwrite the object unconditionally, which can lose
    another node's entry. The patched hook sends the resource version that it read, so Kubernetes rejects the update on
    a conflict and the hook retries. Conflicts are rare because the hook skips kubectl's validation, which first
    downloads all schemas.

    The patch also stops Besu's hook from removing every entry that contains the release name, such as ``validator-10``
    when installing ``validator-1``. [(besu|quorum)-node/templates/node-hooks-pre-install.yaml]
    """
    path = "templates/node-hooks-pre-install.yaml"
    text = tree.get(path, b"").decode()
    matches = list(_OLD_ENTRY.finditer(text))
    if len(matches) != 1:
        raise PatchMismatchError(f"{path} changes the list of peers {len(matches)} times (expected once)")
    platform = "quorum" if matches[0][1] is None else "besu"
    entry = (_NEW_ENTRY + _CALLS[platform]).replace("PLATFORM", platform).replace("ENTER", ADD_PEER_FUNCTION)
    indented = indent(entry, matches[0][1] or matches[0][2] or "")
    return {**tree, path: f"{text[: matches[0].start()]}{indented}{text[matches[0].end() :]}".encode()}


@define_patch(ROUTE_TIMEOUT, "besu-node", "quorum-node")
def extend_route_timeout(tree: Tree) -> Tree:
    """Raise the gateway's timeout from Emissary's default of 3 seconds, for slow requests such as ``eth_getLogs``.

    [(besu|quorum)-node/templates/node-service.yaml, (besu|quorum)-tessera-node/templates/service.yaml]
    """
    timeout = rf"\g<0>  timeout_ms: {ROUTE_TIMEOUT_MS}\n"
    return replace_in_templates(tree, r"^  prefix: /\n", timeout, what="the prefix of a Mapping", times=3)


@define_patch(DROP_WS_MAPPING, "besu-node", "quorum-node")
def drop_ws_mapping(tree: Tree) -> Tree:
    """Render the WebSocket Mapping of besu-node and quorum-node only for Ambassador, like their other Mappings.

    In templates/node-service.yaml, this Mapping is outside the condition, so installing without the getambassador.io
    CRDs fails with "no matches for kind".
    """
    hits: list[tuple[str, int, int]] = []
    for path, text in templates(tree).items():
        starts = sorted({0, *(match.start() for match in _DOCUMENT.finditer(text))})
        for start, end in pairwise([*starts, len(text)]):
            part = text[start:end]
            if re.search(r"^kind: Mapping\s*$", part, re.MULTILINE) and re.search(
                r"^\s*hostname:.*\.Release\.Name \}\}ws\.", part, re.MULTILINE
            ):
                hits.append((path, start, end))
    if len(hits) != 1:
        raise PatchMismatchError(f"expected one WebSocket Mapping in its templates, found {len(hits)}")
    path, start, end = hits[0]
    text = tree[path].decode()
    if _ACTION.search(text[start:end]):
        raise PatchMismatchError(f"the Mapping in {path} is already conditional")
    condition = '{{- if eq .Values.global.proxy.provider "ambassador" }}\n'
    part = text[start:end].rstrip("\n")
    return {**tree, path: f"{text[:start]}{condition}{part}\n{{{{- end }}}}\n{text[end:]}".encode()}
