"""Patches of the GoQuorum charts: on a few lines of theirs, on what they refuse, and on Bevel's own charts."""

from __future__ import annotations

import json
import os
from pathlib import Path
from typing import Any

import pytest

from bevel_tui.clusters.helm import private_copy as patches
from bevel_tui.clusters.helm.chart_sources import ChartLocator, parse
from bevel_tui.clusters.helm.choose_driver import choose
from bevel_tui.clusters.helm.driver import HelmOperation
from bevel_tui.clusters.helm.private_copy import prepare
from bevel_tui.plan.observed.release_records import objects
from bevel_tui.platforms.ethereum.expected.expected_tessera_objects import (
    TESSERA_MODE,
    TESSERA_SCRIPT,
    TESSERA_TABLES,
    TLS_HOST,
)
from bevel_tui.platforms.ethereum.patch_names import CERTIFICATE_NAMES, STOP_SIGNAL
from bevel_tui.platforms.quorum.expected_objects import (
    DATA_VOLUME,
    GENESIS_FUNCTION,
    PRESERVE_GENESIS,
    PTM_URL,
    WS_UPGRADE,
)
from bevel_tui.records.errors import BevelError, Code

ABOUT = b"apiVersion: v1\nname: quorum-node\nversion: 1.1.0\n"
TESSERA = "charts/quorum-tessera-node/templates/statefulset.yaml"
TEMPLATE = "tessera-config.json.tmpl"
CONDITION = '{{- if eq .Values.global.vault.type "hashicorp" }}\n  - name: part\n{{- end }}\n'
LINES: dict[str, tuple[str, str, str]] = {
    WS_UPGRADE: (
        "templates/a.yaml",
        "  hostname: '{{ .Release.Name }}ws.{{ .Values.suffix }}'\n",
        "  hostname: '{{ .Release.Name }}ws.{{ .Values.suffix }}'\n  allow_upgrade:\n  - websocket\n",
    ),
    TLS_HOST: (
        "charts/quorum-tls-gen/templates/job.yaml",
        '  value: "{{ include "quorum-tlscert-gen.name" . }}.{{ .Values.global.proxy.externalUrlSuffix }}"\n',
        '  value: "{{ .Release.Name }}.{{ .Values.global.proxy.externalUrlSuffix }}"\n',
    ),
    TESSERA_SCRIPT: (TESSERA, "a: b\n" + CONDITION * 3, "a: b\n" + "  - name: part\n" * 3),
    TESSERA_TABLES: (
        TESSERA,
        "CREATE TABLE ENCRYPTED_TRANSACTION (ENCODED_PAYLOAD BLOB NOT NULL, HASH VARBINARY(100) NOT NULL);\n"
        "CREATE TABLE ST_TRANSACTION(ID BIGINT(19) NOT NULL, HASH VARCHAR(100) NOT NULL);\n"
        "CREATE INDEX IF NOT EXISTS A ON ST_TRANSACTION(B);\n",
        "CREATE TABLE ENCRYPTED_TRANSACTION (ENCODED_PAYLOAD BLOB NOT NULL, PAYLOAD_CODEC VARCHAR(50), "
        "HASH VARBINARY(100) NOT NULL);\n"
        "CREATE TABLE ST_TRANSACTION(ID BIGINT(19) NOT NULL, PAYLOAD_CODEC VARCHAR(50), HASH VARCHAR(100) NOT NULL);\n"
        "CREATE INDEX A ON ST_TRANSACTION(B);\n",
    ),
    TESSERA_MODE: (
        "charts/quorum-tessera-node/templates/configmap.yaml",
        '    {\n      "mode": "orion",\n      "jdbc": {}\n',
        '    {\n      "jdbc": {}\n',
    ),
    PRESERVE_GENESIS: (
        "templates/genesis-job-init.yaml",
        "  # Use quorum-genesis-tool to generate genesis, keys and other required files\n    quorum-genesis-tool\n",
        '  if kubectl get configmap "quorum-genesis" --namespace {{ .Release.Namespace }} &> /dev/null \\\n'
        '    && kubectl get secret "quorum-node-validator-0-{{ .Release.Namespace }}-keys" '
        "--namespace {{ .Release.Namespace }} &> /dev/null; then\n"
        '    echo "The genesis and the keys of its validators are there already."\n    exit 0\n  fi\n'
        "  # Use quorum-genesis-tool to generate genesis, keys and other required files\n    quorum-genesis-tool\n",
    ),
    GENESIS_FUNCTION: (
        "templates/genesis-job-init.yaml",
        "  safeWriteSecret() {\n    # Placeholder:\n    return 0\n  }\n",
        "  safeWriteGenesis() { return 0; }\n  safeWriteSecret() {\n    # Placeholder:\n    return 0\n  }\n",
    ),
    STOP_SIGNAL: (
        "templates/node-statefulset.yaml",
        "  geth --datadir data init data/genesis.json\n  geth \\\n  --port 1\n  /tessera/bin/tessera --configfile a\n",
        "  geth --datadir data init data/genesis.json\n  exec geth \\\n  --port 1\n"
        "  exec /tessera/bin/tessera --configfile a\n",
    ),
    CERTIFICATE_NAMES: (
        "charts/quorum-tls-gen/templates/job.yaml",
        "  DNS.3 = tessera-{{ .Release.Name }}.{{ .Release.Namespace }}\n",
        "  DNS.3 = tessera-{{ .Release.Name }}.{{ .Release.Namespace }}\n"
        "  {{- range $i := until 10 }}\n"
        '  DNS.{{ add 4 (mul 2 $i) }} = {{ regexReplaceAll "[0-9]+$" $.Release.Name "" }}{{ $i }}'
        ".{{ $.Values.global.proxy.externalUrlSuffix }}\n"
        '  DNS.{{ add 5 (mul 2 $i) }} = tessera-{{ regexReplaceAll "[0-9]+$" $.Release.Name "" }}{{ $i }}'
        ".{{ $.Release.Namespace }}\n"
        "  {{- end }}\n",
    ),
    DATA_VOLUME: (
        "templates/a.yaml",
        "  - name: static-nodes\n    mountPath: /staticNode/\n",
        "  - name: data\n    mountPath: /{{ .Release.Name }}/data\n"
        "  - name: static-nodes\n    mountPath: /staticNode/\n",
    ),
}


@pytest.mark.parametrize("name", LINES)
def test_lines(name: str) -> None:
    path, before, after = LINES[name]
    tree = {"Chart.yaml": ABOUT, path: before.encode(), "README.md": before.encode()}
    assert patches.apply_patches(tree, [name]) == {**tree, path: after.encode()}


@pytest.mark.parametrize("name", [*LINES, PTM_URL])
@pytest.mark.parametrize("times", [0, 2])
def test_a_chart_that_is_not_as_expected(name: str, times: int) -> None:
    path, before, _ = LINES.get(
        name, ("templates/a.yaml", "  --networkid {{ .Values.node.quorum.networkId }} \\\n", "")
    )
    with pytest.raises(BevelError) as caught:
        patches.apply_patches({"Chart.yaml": ABOUT, path: (before * times).encode()}, [name])
    assert caught.value.code is Code.CHART_RENDER
    assert name in caught.value.message


async def render(folder: Path, names: list[str], **values: Any) -> dict[tuple[str, str], dict[str, Any]]:
    found = await ChartLocator().find("quorum-node", "1.1.0", parse(os.environ["BEVEL_CHARTS"]))
    prepared = prepare(found, folder, patches=names)
    proxy = {"provider": "ambassador", "externalUrlSuffix": "example.com", "p2p": 15010, "tmport": 443}
    operation = HelmOperation(
        verb="install",
        release="member-x-0",
        namespace="ns",
        kubeconfig=folder / "none",
        context="none",
        chart=prepared.path,
        values={
            "global": {
                "serviceAccountName": "acc",
                "vault": {"type": values.pop("vault", "kubernetes")},
                "proxy": proxy,
                "cluster": {"provider": "gcp", "cloudNativeServices": False},
            },
            **values,
        },
    )
    rendered = objects(await (await choose("sdk")).render(operation))
    return {(o["kind"], o["metadata"]["name"]): o for o in rendered}


def pod(found: dict[tuple[str, str], dict[str, Any]], kind: str, name: str) -> dict[str, Any]:
    spec: dict[str, Any] = found[kind, name]["spec"]["template"]["spec"]
    return spec


@pytest.mark.bevel_charts
@pytest.mark.skipif("BEVEL_CHARTS" not in os.environ, reason="BEVEL_CHARTS names no Bevel v1.3.0")
async def test_node_with_its_tessera(tmp_path: Path) -> None:
    names = [*(name for name in LINES if "genesis" not in name), PTM_URL]
    (tmp_path / "a").mkdir()
    (tmp_path / "b").mkdir()
    tessera = {"enabled": True, "tessera": {"tlsMode": "OFF"}, "storage": {"enabled": False}}
    found = await render(tmp_path / "a", names, tessera=tessera)
    (node,) = pod(found, "StatefulSet", "quorum-node-member-x-0")["containers"]
    assert {"name": "data", "mountPath": "/member-x-0/data"} in node["volumeMounts"]
    assert "--networkid 10 \\\n--ptm.url http://tessera-member-x-0.ns:9101 \\\n--port 30303" in "\n".join(
        line.strip() for line in node["args"][0].splitlines()
    )
    assert found["Mapping", "quorum-node-member-x-0-json-ws"]["spec"]["allow_upgrade"] == ["websocket"]
    manager = pod(found, "StatefulSet", "tessera-member-x-0")
    init = next(c for c in manager["initContainers"] if c["name"] == "certificates-init")
    assert "/scripts/bevel-vault.sh" in {mount["mountPath"] for mount in init["volumeMounts"]}
    assert {"name": "VAULT_TYPE", "value": "kubernetes"} in init["env"], "so that its functions do nothing"
    (database,) = (c for c in manager["initContainers"] if c["name"] == "mysql-init")
    assert database["args"][1].count("PAYLOAD_CODEC VARCHAR(50)") == 2
    assert "mode" not in json.loads(found["ConfigMap", "tessera-member-x-0-tessera-config"]["data"][TEMPLATE])
    (program,) = (c for c in manager["containers"] if c["name"] == "tessera")
    assert "\nexec /tessera/bin/tessera " in program["args"][0]
    assert "\nexec geth \\\n--datadir" in "\n".join(line.strip() for line in node["args"][0].splitlines())
    assert "\nuntil curl -sf -m 5 -o /dev/null http://tessera-member-x-0.ns:9101/upcheck; do\n" in "\n".join(
        line.strip() for line in node["args"][0].splitlines()
    )
    without = await render(tmp_path / "b", names)
    (node,) = pod(without, "StatefulSet", "quorum-node-member-x-0")["containers"]
    assert "--ptm" not in node["args"][0]


@pytest.mark.bevel_charts
@pytest.mark.skipif("BEVEL_CHARTS" not in os.environ, reason="BEVEL_CHARTS names no Bevel v1.3.0")
async def test_certificate(tmp_path: Path) -> None:
    found = await render(tmp_path, [TLS_HOST], vault="hashicorp", tls={"enabled": True, "nameOverride": "tls"})
    (job,) = pod(found, "Job", "tls")["containers"]
    assert {"name": "EXTERNAL_URL", "value": "member-x-0.example.com"} in job["env"]
    assert "tls-tls-certs" in job["args"][0]
