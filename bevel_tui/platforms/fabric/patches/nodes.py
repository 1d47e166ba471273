"""Patches that fit several of the charts for CAs, orderers and peers."""

from __future__ import annotations

import re

from bevel_tui.platforms.fabric import failover, patch_names
from bevel_tui.platforms.fabric.chart_facts import PUBLIC_OPERATIONS
from bevel_tui.records.chart_files import Tree, UnexpectedError, replace_in_templates, templates
from bevel_tui.records.patches import define_patch

_START = re.compile(
    r"""^ +(?=peer node start|tini -- |fabric-ca-server start )|(?<=&& )(?=orderer"\]|fabric-ca-server start )""",
    re.MULTILINE,
)


@define_patch(patch_names.STOP_SIGNAL, "fabric-ca-server", "fabric-orderernode", "fabric-peernode")
def stop_signal(tree: Tree) -> Tree:
    """Let the ledger programs receive SIGTERM from Kubernetes, so that they close their databases and exit at once.

    The charts start them as children of a shell, which does not forward the signal. Kubernetes killed each pod after
    its grace period of 30 s. [fabric-ca-server/templates/statefulset.yaml; fabric-peernode and fabric-orderernode,
    templates/node-statefulset.yaml]
    """
    patched = dict(tree)
    program_count = 0
    for path in ("templates/statefulset.yaml", "templates/node-statefulset.yaml"):
        text, count = _START.subn(r"\g<0>exec ", tree.get(path, b"").decode())
        if count:
            patched[path] = text.encode()
            program_count = program_count + count
    # an orderer; a peer and its CouchDB; a CA with and without a configuration of its own
    if program_count not in (1, 2):
        raise UnexpectedError(f"{program_count} ledger programs started by a shell in its templates")
    return patched


@define_patch(patch_names.METRICS, "fabric-orderernode", "fabric-peernode")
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


@define_patch(
    patch_names.INGRESS_CLASS, "fabric-ca-server", "fabric-orderernode", "fabric-peernode", "fabric-operations-console"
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


@define_patch(patch_names.OPERATIONS_ROUTE, "fabric-ca-server", "fabric-orderernode", "fabric-peernode")
def limit_operations_route(tree: Tree) -> Tree:
    """Publish only `PUBLIC_OPERATIONS` of the operations service, at which anyone can change the log level (``/logspec``).

    [fabric-ca-server, fabric-orderernode and fabric-peernode: templates/service.yaml]
    """
    return replace_in_templates(
        tree,
        r"^( +)- path: /\n +pathType: Prefix\n((?:.*\n){4} +number: 9443\n)",
        "".join(rf"\1- path: {path}\n\1  pathType: Exact\n\2" for path in PUBLIC_OPERATIONS),
        what="the route of the operations service",
    )


@define_patch(patch_names.NO_GRPC_WEB, "fabric-orderernode", "fabric-peernode")
def remove_grpc_web_port(tree: Tree) -> Tree:
    """Remove the port and the route of a node without a gRPC-Web proxy. [fabric-orderernode and fabric-peernode, templates/service.yaml]"""
    tree = replace_in_templates(
        tree, r"^  - (?:.*\n    )?name: grpc-web\n(?:    .*\n)*?    port: 7443\n", "", what="the port of gRPC-Web"
    )
    return replace_in_templates(
        tree, r"^  - host: \S+ \S+ \S+-proxy\..*\n(?:    .*\n)+? +number: 7443\n", "", what="the route of gRPC-Web"
    )


@define_patch(
    patch_names.OPAQUE_PORTS,
    "fabric-orderernode",
    "fabric-peernode",
    after=(patch_names.NO_GRPC_WEB, patch_names.PEER_PORTS),
)
def declare_opaque_ports(tree: Tree) -> Tree:
    """Declare the TLS ports as TCP. Istio takes a port named ``grpc`` for plain HTTP/2, and resets TLS connections to it.

    [fabric-orderernode and fabric-peernode, templates/service.yaml]
    """
    path = "templates/service.yaml"
    text = tree.get(path, b"").decode()
    if not text or "appProtocol" in text:  # the user's own chart may be corrected already
        return tree
    patched = re.sub(r"^  [ -] name: grpc(?:-web)?\n", r"\g<0>    appProtocol: tcp\n", text, flags=re.MULTILINE)
    return {**tree, path: patched.encode()}


@define_patch(failover.ORDERER_TIMERS, "fabric-orderernode", after=(patch_names.STOP_SIGNAL,))
def shorten_orderer_timers(tree: Tree) -> Tree:
    """Let the orderers elect a leader sooner. They read a variable for the tick only if their file has its key.

    [fabric-orderernode/templates/node-statefulset.yaml]
    """
    edit = f"sed '/^ *WALDir:/{{p;s/WALDir.*/TickIntervalOverride: {failover.RAFT_TICK}/;}}'"
    return replace_in_templates(
        tree,
        r'exec orderer"\]',
        rf"{edit} $FABRIC_CFG_PATH/orderer.yaml > /tmp/orderer.yaml && export FABRIC_CFG_PATH=/tmp && \g<0>",
        what="the start of the orderer",
    )


@define_patch(failover.PEER_TIMERS, "fabric-peernode", after=(patch_names.STOP_SIGNAL,))
def shorten_peer_timers(tree: Tree) -> Tree:
    """Let a peer find other peers and a working orderer sooner. [fabric-peernode/templates/node-statefulset.yaml]"""
    exports = "".join(rf'\1export {name}="${{{name}:-{value}}}"\n' for name, value in failover.PEER_VARIABLES.items())
    return replace_in_templates(tree, r"^( +)exec peer node start", rf"{exports}\g<0>", what="the start of the peer")
