"""Each patch of the Corda charts: what it changes, and that it refuses a chart that is not as it expects."""

from __future__ import annotations

import os
import re
import subprocess
from pathlib import Path

import pytest

from bevel_tui.clusters.helm import private_copy as patches
from bevel_tui.platforms.common.release_steps import POD_PLACEMENT
from bevel_tui.platforms.corda import chart_parts
from bevel_tui.platforms.corda.expected_node_objects import REGISTRATION_CHECKED
from bevel_tui.records.errors import BevelError, Code

ABOUT = b"apiVersion: v1\nname: corda-node\nversion: 1.0.2\n"
CERTS = "charts/corda-certs-gen/templates/job.yaml"
COMMAND = "            openssl req -x509 -out {0}.crt -keyout {0}.key -newkey rsa:2048 -nodes -sha256 \\\n"
HOOK = """spec:
  template:
    spec:
      serviceAccountName: {{ .Values.global.serviceAccountName }}
      restartPolicy: "OnFailure"
"""
POD = """spec:
  template:
    spec:
      serviceAccountName: {{ .Values.global.serviceAccountName }}
      imagePullSecrets:
"""
CONF = 'p2pAddress: "a:1"\nadditionalP2PAddresses: ["{{ .Release.Name }}.{{ .Values.global.proxy.externalUrlSuffix }}:443"]\n'


def chart(**files: str) -> dict[str, bytes]:
    return {"Chart.yaml": ABOUT, **{path: text.encode() for path, text in files.items()}}


def test_certificates_are_signed_for_as_long_as_the_root() -> None:
    commands = "".join(COMMAND.format(name) for name in ("ambassador", "doorman", "nms"))
    patched = patches.apply_patches(chart(**{CERTS: commands}), [chart_parts.CERTIFICATE_DAYS])
    assert patched[CERTS].decode().count("openssl req -x509 -days 1024 -out ") == 3


def test_hooks_name_the_pull_secret() -> None:
    files = {"templates/hooks-pre-install.yaml": HOOK, "templates/statefulset.yaml": POD, "templates/job.yaml": HOOK}
    patched = patches.apply_patches(chart(**files), [chart_parts.HOOK_PULL_SECRET])
    lines = patched["templates/hooks-pre-install.yaml"].decode().splitlines()
    assert lines[4:8] == [
        "      {{- if .Values.image.pullSecret }}",
        "      imagePullSecrets:",
        "        - name: {{ .Values.image.pullSecret }}",
        "      {{- end }}",
    ]
    assert patched["templates/statefulset.yaml"].decode() == POD
    assert patched["templates/job.yaml"].decode() == HOOK


def test_nodes_advertise_their_port() -> None:
    patched = patches.apply_patches(chart(**{"files/node.conf": CONF}), [chart_parts.ADVERTISED_PORT])
    assert patched["files/node.conf"].decode().endswith('externalUrlSuffix }}:{{ .Values.global.proxy.p2p }}"]\n')


def test_pods_without_an_account_are_placed_too() -> None:
    """corda-node's database."""
    route = "spec:\n  hostname: {{ .Release.Name }}.example\n"
    pod = "spec:\n  template:\n    spec:\n      hostname: {{ .Release.Name }}db\n"
    files = {"templates/db.yaml": pod, "templates/service.yaml": route}
    patched = patches.apply_patches(chart(**files), [POD_PLACEMENT])
    assert "      nodeSelector: {{ toJson . }}" in patched["templates/db.yaml"].decode().splitlines()
    assert patched["templates/service.yaml"].decode() == route


@pytest.mark.parametrize(
    ("name", "files", "words"),
    [
        (chart_parts.CERTIFICATE_DAYS, {CERTS: COMMAND.format("a")}, "1 times in its templates, not 3"),
        (chart_parts.CERTIFICATE_DAYS, {}, "0 times"),
        (
            chart_parts.HOOK_PULL_SECRET,
            {"templates/hooks-pre-install.yaml": POD},
            "no hook that is missing a pull secret",
        ),
        (
            chart_parts.ADVERTISED_PORT,
            {"files/node.conf": CONF.replace("443", "10002")},
            "one advertised address .*, found 0",
        ),
        (chart_parts.ADVERTISED_PORT, {"files/node.conf": CONF + CONF}, "one advertised address .*, found 2"),
    ],
)
def test_another_chart_is_refused(name: str, files: dict[str, str], words: str) -> None:
    with pytest.raises(BevelError, match=words) as refused:
        patches.apply_patches(chart(**files), [name])
    assert refused.value.code is Code.CHART_RENDER


HOOK_SCRIPT = """              if [ "$SECRETS_AVAILABLE" == "yes" ]
              then
                 echo "Certificates found for {{ .Release.Name }} ..."
              else
                wget --no-check-certificate {{ .Values.nodeConf.networkMapURL }}/network-map/truststore -O network-map-truststore.jks
              fi;
"""
REGISTRATION = """          if [ -e /opt/corda/certificates/truststore.jks ]
          then
            java $JAVA_OPTIONS -jar ${CORDA_HOME}/corda.jar initial-registration --base-directory=${BASE_DIR}
            echo "Initial Registration Complete"
          fi;
"""


@pytest.mark.parametrize(("answers", "downloads"), [("3", 3), ("1", 1)])
def test_the_hook_asks_until_the_network_map_answers(tmp_path: Path, answers: str, downloads: int) -> None:
    """`wget` gets an empty file until its call number `answers`."""
    tree = chart(**{"templates/a.yaml": HOOK_SCRIPT, "templates/b.yaml": REGISTRATION})
    text = patches.apply_patches(tree, [REGISTRATION_CHECKED])["templates/a.yaml"].decode()
    script = re.sub(r"\{\{[^}]*\}\}", "value", text)
    for name, body in {
        "wget": 'echo >> calls; : > network-map-truststore.jks; [ "$(wc -l < calls)" -lt "$ANSWERS" ] || echo store > network-map-truststore.jks',
        "kubectl": "exit 1",
        "sleep": "true",
    }.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{body}\n")
        (tmp_path / name).chmod(0o755)
    environment = {"PATH": f"{tmp_path}:{os.environ['PATH']}", "ANSWERS": answers}
    done = subprocess.run(["bash", "-c", script], cwd=tmp_path, env=environment, check=False, timeout=60)
    assert done.returncode == 0
    assert len((tmp_path / "calls").read_text()) == downloads


def test_a_failed_registration_ends_with_an_error() -> None:
    tree = chart(**{"templates/a.yaml": HOOK_SCRIPT, "templates/b.yaml": REGISTRATION})
    lines = [
        line.strip()
        for line in patches.apply_patches(tree, [REGISTRATION_CHECKED])["templates/b.yaml"].decode().splitlines()
    ]
    assert lines[0] == "if [ -s /opt/corda/certificates/truststore.jks ]"
    assert lines[3:7] == [
        "if [ ! -s ${BASE_DIR}/certificates/sslkeystore.jks ]; then",
        'echo "Error in initial-registration"',
        "exit 1",
        "fi",
    ]
