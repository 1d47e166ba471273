"""Each patch on a small chart, on what it must refuse, and on Bevel's own charts."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml

from bevel_tui.charts.chart_files import digest
from bevel_tui.clusters.helm import private_copy as patches
from bevel_tui.clusters.helm.chart_sources import ChartLocator, parse
from bevel_tui.clusters.helm.choose_driver import choose
from bevel_tui.clusters.helm.driver import HelmOperation
from bevel_tui.clusters.helm.private_copy import prepare
from bevel_tui.clusters.helm.source_chart import SourceChart
from bevel_tui.plan.observed.release_records import objects
from bevel_tui.records.errors import BevelError, Code

ABOUT = b"apiVersion: v1\nname: node\nversion: 1.1.0\n"
SERVICE = """---
apiVersion: v1
kind: Service
metadata: {name: node}
spec: {ports: [{port: 8546}]}
{{- if eq .Values.global.proxy.provider "ambassador" }}
---
apiVersion: getambassador.io/v3alpha1
kind: Mapping
metadata: {name: rpc}
spec:
  hostname: '{{ .Release.Name }}rpc.{{ .Values.global.proxy.externalUrlSuffix }}'
{{- end }}
## Mapping for ws
---
apiVersion: getambassador.io/v3alpha1
kind: Mapping
metadata: {name: ws}
spec:
  hostname: '{{ .Release.Name }}ws.{{ .Values.global.proxy.externalUrlSuffix }}'
"""
POD = """apiVersion: batch/v1
kind: Job
metadata: {name: work}
spec:
  template:
    spec:
      serviceAccountName: {{ $.Values.global.serviceAccountName }}
      restartPolicy: Never
      containers: [{name: a, image: b}]
"""
PLACEMENT = {
    "nodeSelector": {"disk": "fast"},
    "tolerations": [{"key": "ledger", "operator": "Exists", "effect": "NoSchedule"}],
}


async def render(
    tree: dict[str, bytes], values: dict[str, object], folder: Path
) -> dict[tuple[str, str], dict[str, object]]:
    """What the installed Helm makes of a chart."""
    chart = prepare(SourceChart("node", "1.1.0", tree, "test", digest(tree)), folder)
    operation = HelmOperation(
        verb="install",
        release="demo",
        namespace="ns",
        kubeconfig=folder / "none",
        context="none",
        chart=chart.path,
        values=values,
    )
    text = await (await choose("sdk")).render(operation)
    return {(o["kind"], o["metadata"]["name"]): o for o in objects(text)}


def proxy(provider: str) -> dict[str, object]:
    return {"global": {"proxy": {"provider": provider, "externalUrlSuffix": "example.com"}}}


async def test_drop_ws_mapping(tmp_path: Path) -> None:
    tree = {
        "Chart.yaml": ABOUT,
        "templates/node-service.yaml": SERVICE.encode(),
        "templates/_helpers.tpl": b"{{/* */}}",
    }
    assert ("Mapping", "ws") in await render(tree, proxy("none"), tmp_path), "the defect"
    patched = patches.apply_patches(tree, ["drop-ws-mapping"])
    for provider in ("none", "haproxy"):
        assert set(await render(patched, proxy(provider), tmp_path)) == {("Service", "node")}
    assert set(await render(patched, proxy("ambassador"), tmp_path)) == {
        ("Service", "node"),
        ("Mapping", "rpc"),
        ("Mapping", "ws"),
    }
    assert tree["templates/node-service.yaml"] == SERVICE.encode(), "the source stays as it is"


async def test_drop_ws_mapping_with_documents_behind_it(tmp_path: Path) -> None:
    more = SERVICE + "## more\n---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: last}\n"
    tree = patches.apply_patches({"Chart.yaml": ABOUT, "templates/a.yaml": more.encode()}, ["drop-ws-mapping"])
    assert set(await render(tree, proxy("none"), tmp_path)) == {("Service", "node"), ("ConfigMap", "last")}


async def test_pod_placement_reaches_sub_charts(tmp_path: Path) -> None:
    tree = {
        "Chart.yaml": ABOUT,
        "requirements.yaml": b"dependencies: [{name: sub, repository: 'file://../sub', version: ~1.0.0}]\n",
        "templates/job.yaml": POD.encode(),
        "charts/sub/Chart.yaml": b"apiVersion: v1\nname: sub\nversion: 1.0.0\n",
        "charts/sub/templates/job.yaml": POD.replace("name: work", "name: sub").encode(),
    }
    patched = patches.apply_patches(tree, ["pod-placement"])
    found = await render(patched, {"global": {"serviceAccountName": "acc", "placement": PLACEMENT}}, tmp_path)
    for name in ("work", "sub"):
        spec = found["Job", name]["spec"]["template"]["spec"]  # type: ignore[index]
        assert spec["nodeSelector"] == PLACEMENT["nodeSelector"]
        assert spec["tolerations"] == PLACEMENT["tolerations"]
        assert spec["serviceAccountName"] == "acc"
    found = await render(patched, {"global": {"serviceAccountName": "acc"}}, tmp_path)
    assert set(found["Job", "sub"]["spec"]["template"]["spec"]) == {"serviceAccountName", "restartPolicy", "containers"}  # type: ignore[index]


@pytest.mark.parametrize(
    ("patch", "template"),
    [
        ("drop-ws-mapping", "apiVersion: v1\nkind: Service\n"),
        ("drop-ws-mapping", SERVICE + SERVICE),
        ("drop-ws-mapping", SERVICE.replace("## Mapping for ws", "{{- if .Values.ws }}") + "{{- end }}\n"),
        ("pod-placement", "apiVersion: v1\nkind: Service\n"),
        ("pod-placement", POD + "      nodeSelector: {a: b}\n"),
    ],
    ids=["no Mapping", "two Mappings", "conditional already", "no pod", "placed already"],
)
def test_what_a_patch_does_not_expect(patch: str, template: str) -> None:
    with pytest.raises(BevelError) as caught:
        patches.apply_patches({"Chart.yaml": ABOUT, "templates/a.yaml": template.encode()}, [patch])
    assert caught.value.code is Code.CHART_RENDER
    assert patch in caught.value.message and "node 1.1.0" in caught.value.message


def test_unknown_patch() -> None:
    with pytest.raises(KeyError):
        patches.apply_patches({"Chart.yaml": ABOUT}, ["make-it-nice"])


@pytest.mark.bevel_charts
@pytest.mark.skipif("BEVEL_CHARTS" not in os.environ, reason="BEVEL_CHARTS names no Bevel v1.3.0")
@pytest.mark.parametrize(
    ("chart", "patch"),
    [
        ("besu-node", "drop-ws-mapping"),
        ("quorum-node", "drop-ws-mapping"),
        *[
            (chart, "pod-placement")
            for chart in (
                *("besu-genesis", "besu-node", "quorum-node", "fabric-ca-server", "fabric-orderernode"),
                *("fabric-peernode", "fabric-genesis", "fabric-osnadmin-channel-create", "fabric-channel-join"),
            )
        ],
    ],
)
async def test_bevels_own_charts(chart: str, patch: str, tmp_path: Path) -> None:
    found = await ChartLocator().find(chart, "1.1.0", parse(os.environ["BEVEL_CHARTS"]))
    before = len(found.tree)
    prepared = prepare(found, tmp_path, patches=[patch])
    assert prepared.digest == found.digest and len(found.tree) == before
    operation = HelmOperation(
        verb="install",
        release="rel",
        namespace="ns",
        kubeconfig=tmp_path / "none",
        context="none",
        chart=prepared.path,
        values={
            "global": {
                "serviceAccountName": "acc",
                "vault": {"type": "kubernetes"},
                "proxy": {"provider": "none", "externalUrlSuffix": "example.com"},
                "cluster": {"provider": "aws"},
                "placement": PLACEMENT,
            }
        },
    )
    rendered = objects(await (await choose("sdk")).render(operation))
    assert rendered
    if patch == "drop-ws-mapping":
        assert not [o for o in rendered if o["kind"] == "Mapping"]
        return
    specs = [o["spec"]["template"]["spec"] for o in rendered if o["kind"] in {"Job", "StatefulSet", "Deployment"}]
    assert specs
    for spec in specs:
        assert spec["nodeSelector"] == PLACEMENT["nodeSelector"]
        assert spec["tolerations"] == PLACEMENT["tolerations"]


PROPOSE = """apiVersion: batch/v1
kind: Job
spec: {args: |
    curl --data '{"method":"$CONSENSUS_METHOD","params":["'"$propose_val_addr"'",{{ .Values.validators.auth }}]}' "$url"
}
"""


def test_votes_name_their_method_and_an_address_with_one_0x() -> None:
    tree = {"Chart.yaml": ABOUT, "templates/job.yaml": PROPOSE.encode()}
    text = patches.apply_patches(tree, ["vote-method", "vote-address"])["templates/job.yaml"].decode()
    assert """"method":"'"$CONSENSUS_METHOD"'",""" in text
    assert """["0x'"${propose_val_addr#0x}"'",""" in text
    with pytest.raises(BevelError, match="vote-method"):
        patches.apply_patches(patches.apply_patches(tree, ["vote-method"]), ["vote-method"])


@pytest.mark.bevel_charts
@pytest.mark.skipif("BEVEL_CHARTS" not in os.environ, reason="needs Bevel's charts")
def test_charts_match_the_expected_patches() -> None:
    root = Path(os.environ["BEVEL_CHARTS"]) / "platforms"
    for chart, names in (
        ("hyperledger-besu/charts/besu-propose-validator", ["vote-method", "vote-address"]),
        ("quorum/charts/quorum-propose-validator", ["vote-address"]),
        ("hyperledger-besu/charts/besu-node", ["besu-keys-once"]),
        ("hyperledger-besu/charts/besu-node", ["besu-peer-retry"]),
    ):
        folder = root / chart
        tree = {str(p.relative_to(folder)): p.read_bytes() for p in folder.rglob("*") if p.is_file()}
        assert patches.apply_patches(tree, names) != tree


KEY_HOOK = """\
  FOLDER_PATH=$(quorum-genesis-tool --members 1 \\
    --outputPath /generated-config | tail -1)
  echo "Creating secrets"
  cat $FOLDER_PATH/member0/nodekey.pub > /tmp/enode
"""


def render_key_hook(hook: str) -> str:
    path = "templates/node-hooks-pre-install.yaml"
    script = patches.apply_patches({"Chart.yaml": ABOUT, path: hook.encode()}, ["besu-keys-once"])[path].decode()
    without_vault = re.sub(r"\n +\{\{- if eq .*?\{\{- else \}\}|\n +\{\{- end \}\}", "", script, flags=re.DOTALL)
    without_vault = without_vault.replace('{{ template "besu-node.fullname" . }}', "besu-node-a")
    return without_vault.replace("{{ .Release.Namespace }}", "test")


@pytest.mark.parametrize(
    ("existing", "created"),
    [("besu-node-a-keys besu-node-a-address", False), ("besu-node-a-keys", True), ("besu-node-a-address", True)],
)
def test_a_node_with_keys_gets_no_others(existing: str, created: bool, tmp_path: Path) -> None:
    (tmp_path / "member0").mkdir()
    (tmp_path / "member0/nodekey.pub").write_text("ab")
    programs = f"""\
kubectl() {{ case " {existing} " in *" $3 "*) ;; *) return 1 ;; esac }}
quorum-genesis-tool() {{ touch {tmp_path}/created; echo {tmp_path}; }}
"""
    script = programs + render_key_hook(KEY_HOOK).replace("/tmp/enode", "/dev/null")
    subprocess.run(["bash", "-uc", script], check=True, stdout=subprocess.DEVNULL)
    assert (tmp_path / "created").exists() is created


@pytest.mark.skipif(not shutil.which("jq"), reason="needs jq")
@pytest.mark.parametrize(("secret", "outcome"), [('{"data": {"enode": "Y2Q="}}', (0, "cd")), ("", (1, "be read."))])
def test_a_node_registers_its_stored_key_or_none(secret: str, outcome: tuple[int, str], tmp_path: Path) -> None:
    (tmp_path / "member0").mkdir()
    (tmp_path / "member0/nodekey.pub").write_text("ab")
    programs = f"""\
kubectl() {{ [[ $* == *"-o json" ]] && echo '{secret}'; }}
quorum-genesis-tool() {{ echo {tmp_path}; }}
update_peers_configmap() {{ cat "$1"; }}
sleep() {{ :; }}
"""
    hook = render_key_hook(f"{KEY_HOOK}  update_peers_configmap /tmp/enode\n")
    script = programs + hook.replace("/tmp/enode", str(tmp_path / "enode"))
    result = subprocess.run(["bash", "-uc", script], check=False, capture_output=True, text=True)
    code, ending = outcome
    assert (result.returncode, result.stdout.strip().endswith(ending)) == (code, True), result


def test_besu_retries_its_peers_every_five_seconds():
    path = "templates/node-statefulset.yaml"
    tree = {"Chart.yaml": ABOUT, path: b"env:\n  - name: POD_IP\n    value: a\n"}
    assert yaml.safe_load(patches.apply_patches(tree, ["besu-peer-retry"])[path])["env"] == [
        {"name": "BESU_XP2P_CHECK_MAINTAINED_CONNECTIONS_FREQUENCY", "value": "5"},
        {"name": "POD_IP", "value": "a"},
    ]


def test_a_hook_that_creates_keys_differently_is_kept() -> None:
    tree = {"Chart.yaml": ABOUT, "templates/node-hooks-pre-install.yaml": b"  echo done\n"}
    assert patches.apply_patches(tree, ["besu-keys-once"]) == tree
