"""Patches for the corda-node chart and Corda Enterprise's enterprise-node chart."""

from __future__ import annotations

import re
import textwrap

from bevel_tui.charts.chart_files import PatchMismatchError, Tree, replace_in_templates
from bevel_tui.charts.patches import define_patch
from bevel_tui.platforms import corda
from bevel_tui.platforms.common.patches.replacements import indent_lines
from bevel_tui.platforms.corda.chart_parts import (
    ADVERTISED_PORT,
    PASSWORD_VARIABLES,
)
from bevel_tui.platforms.corda.expected_node_objects import (
    NODE_INFO_CONTAINER,
    NOTARY_RETRY,
    REGISTRATION_CHECKED,
    STORE_KEYS_CONTAINER,
    TOKENLESS_LOGS,
)
from bevel_tui.text.shell import read_script

#: Inserted before the hook's first request, to discard a Secret that an earlier run created without the network map.
_DISCARD_INCOMPLETE_CERTS = r"""
if [ -n "$VAULT_SECRET" ] && [ -z "$(echo "$VAULT_SECRET" | jq -r '.nmstruststore_base64')" ]; then
  SECRETS_AVAILABLE="no"
fi
if truststore=$(kubectl get secret {{ .Release.Name }}-certs --namespace {{ .Release.Namespace }} \
  -o jsonpath='{.data.network-map-truststore\.jks}' 2>/dev/null) && [ -z "$truststore" ]; then
  kubectl delete secret {{ .Release.Name }}-certs --namespace {{ .Release.Namespace }}
fi
"""
#: Retries the chart's single request, because the network map only responds a few seconds after its pod is ready.
_TRUSTSTORE = r"""
tries=0
until DOWNLOAD && [ -s network-map-truststore.jks ]; do
  tries=$((tries + 1))
  if [ "$tries" -ge 60 ]; then
    echo "Error: no truststore from the network map at {{ .Values.nodeConf.networkMapURL }}"
    exit 1
  fi
  sleep 5
done
"""
#: Inserted after the registration, because the script ignores its exit code.
_REGISTERED = r"""
if [ ! -s ${BASE_DIR}/certificates/sslkeystore.jks ]; then
  echo "Error in initial-registration"
  exit 1
fi
"""
_NODE = "templates/statefulset-node.yaml"
#: splits the corda-logs container into its parts
_LOGS = re.compile(
    r"^(?P<head> {6}- name: corda-logs\n.*?#!/usr/bin/env sh\n)"
    r"(?P<functions>.*?)"
    r"^ {8}\{\{- if \.Values\.nodeConf\.notary\.enabled \}\}\n(?P<register>.*?)^ {8}\{\{- end \}\}\n"
    r"(?P<store> {8}\{\{- if .*?)"
    r'(?P<follow> {10}echo "Completed \.\.\."\n.*?)'
    r"(?P<mounts> {8}volumeMounts:\n.*?)(?= {6}volumes:\n)",
    re.MULTILINE | re.DOTALL,
)
#: Nodes are installed once the notary is ready, and they exit if a notary registers after they have started.
_READY_WHEN_DONE = """\
        readinessProbe:
          exec:
            command: ["test", "-e", "/tmp/done"]
          periodSeconds: 5
"""
_NODE_INFO = """\
      {{{{- if and .Values.nodeConf.notary.enabled (not .Values.nodeConf.notary.adminURL) }}}}
      - name: {name}
        image: {{{{ .Values.image.initContainer }}}}
        imagePullPolicy: {{{{ .Values.image.pullPolicy }}}}
        command: ["sh", "-c"]
        args:
        - |
{script}{probe}        volumeMounts:
        - name: node-volume
          mountPath: /base/corda
          readOnly: true
      {{{{- end }}}}
"""
_ADVERTISED = re.compile(r'^(additionalP2PAddresses: .*:)443("\])$', re.MULTILINE)


@define_patch(REGISTRATION_CHECKED, "corda-node")
def registration_checked(tree: Tree) -> Tree:
    """Make a node wait for the network map's truststore, and make its container fail if registration fails.

    The upstream hook sends a single request and writes an empty truststore if there is no response. Registration then
    appears to succeed, and later runs reuse the empty keystores. [corda-node/templates/hooks-pre-install.yaml,
    statefulset-node.yaml]
    """
    tree = replace_in_templates(
        tree,
        r'^( +)(if \[ "\$SECRETS_AVAILABLE" == "yes" \]\n +then\n +echo "Certificates found for)',
        rf"{indent_lines(_DISCARD_INCOMPLETE_CERTS)}\n\1\2",
        what="checks for existing certificates",
    )
    tree = replace_in_templates(
        tree,
        r"^( +)wget --no-check-certificate (\S*\{\{.*\}\}/network-map/truststore -O network-map-truststore\.jks)$",
        indent_lines(_TRUSTSTORE).replace("DOWNLOAD", r"wget --tries=1 --timeout=20 --no-check-certificate \2"),
        what="truststore downloads",
    )
    tree = replace_in_templates(
        tree,
        r"^( +)(java .* initial-registration .*)$",
        rf"\1\2\n{indent_lines(_REGISTERED)}",
        what="registrations",
    )
    return replace_in_templates(
        tree,
        r"if \[ -e /opt/corda/certificates/truststore\.jks \]",
        "if [ -s /opt/corda/certificates/truststore.jks ]",
        what="checks for an earlier registration",
    )


@define_patch(TOKENLESS_LOGS, "corda-node")
def split_logs_container(tree: Tree) -> Tree:
    """Store a node's keys from an init container, so that no long-running container needs an API token.

    If ``nodeConf.notary.adminURL`` is set, a notary logs in there with NMS_PASSWORD, whereas the upstream chart uses
    the public address and the database password. Otherwise the notary prints its node info (see `notary_registration`).
    [corda-node/templates/statefulset-node.yaml]
    """
    text = tree.get(_NODE, b"").decode()
    logs = _LOGS.search(text)
    if logs is None:
        raise PatchMismatchError(f"{_NODE} has no corda-logs container that stores the keys")
    register = logs["register"]
    for old, new in (
        ("={{ .Values.nodeConf.dataSourcePassword }}", "=${NMS_PASSWORD}"),
        ("={{ .Values.nodeConf.networkMapURL }}", "={{ .Values.nodeConf.notary.adminURL }}"),
    ):
        if old not in register:
            raise PatchMismatchError(f"the notary registration script does not contain {old}")
        register = register.replace(old, new)
    if_registers = "        {{- if .Values.nodeConf.notary.adminURL }}\n"
    end = "        {{- end }}\n"
    script = textwrap.indent(read_script(corda.__file__, "print_node_info.sh"), " " * 10)
    containers = (
        f"{logs['head']}{if_registers}{register}          touch /tmp/done\n{end}{logs['follow']}"
        f"{if_registers}{_READY_WHEN_DONE}{end}{logs['mounts']}"
        + _NODE_INFO.format(name=NODE_INFO_CONTAINER, script=script, probe=_READY_WHEN_DONE)
    )
    store_keys = (
        logs["head"].replace("corda-logs", STORE_KEYS_CONTAINER) + logs["functions"] + logs["store"] + logs["mounts"]
    )
    before, anchor, after = text[: logs.start()].partition("      - name: init-cordapps\n")
    if not anchor:
        raise PatchMismatchError(f"{_NODE} has no init-cordapps container")
    return {**tree, _NODE: f"{before}{store_keys}{anchor}{after}{containers}{text[logs.end() :]}".encode()}


@define_patch(NOTARY_RETRY, "corda-node")
def repeat_notary_registration(tree: Tree) -> Tree:
    """Make a notary retry its registration until the network map accepts it.

    The upstream script tries once and ignores errors. Retrying is safe, because the network map ignores duplicate
    requests for a notary. [corda-node/templates/statefulset-node.yaml]
    """
    return replace_in_templates(
        tree,
        r"^( +)STATUS=1\n(?= +break$)",
        r"\1[ -e ${BASE_DIR}/notaryregistered ] || { sleep 10; continue; }\n\g<0>",
        what="notary registrations",
    )


@define_patch(ADVERTISED_PORT, "enterprise-node")
def advertised_port(tree: Tree) -> Tree:
    """Make an Enterprise node advertise its own p2p port instead of 443.

    On port 443, the gateway terminates TLS with its own certificate, but peers expect the node's certificate.
    [enterprise-node/files/node.conf, additionalP2PAddresses]
    """
    text = tree.get("files/node.conf", b"").decode()
    changed_text, count = _ADVERTISED.subn(r"\1{{ .Values.global.proxy.p2p }}\2", text)
    if count != 1:
        raise PatchMismatchError(f"expected one advertised address in files/node.conf, found {count}")
    return {**tree, "files/node.conf": changed_text.encode()}


@define_patch(PASSWORD_VARIABLES, "enterprise-node")
def unquote_passwords(tree: Tree) -> Tree:
    """Unquote the passwords in an Enterprise node's configuration, so that they can come from variables.

    Corda does not substitute variables inside quotes. [enterprise-node/files/node.conf]
    """
    text, count = re.subn(rb'(password: )"(\{\{ \S+\.password \}\})"', rb"\1\2", tree.get("files/node.conf", b""))
    if count != 2:
        raise PatchMismatchError(f"expected two quoted passwords in files/node.conf, found {count}")
    return {**tree, "files/node.conf": text}
