"""Lines that hang or come to nothing in the middle: to the API servers, and to where the charts are."""

from __future__ import annotations

import asyncio
import contextlib
import hashlib
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from bevel_tui.charts.chart_files import pack
from bevel_tui.clusters.helm.generated_charts import chart_of
from bevel_tui.clusters.kube import transport
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.operations.deploy.links import link_step
from bevel_tui.plan.build import build
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.platforms.common.chain_id import with_chain_id
from bevel_tui.records.errors import ExitCode
from bevel_tui.records.steps import ReleaseStep
from tests.faults.catalogue import fault
from tests.faults.fault_testbed import FaultTestbed, make_error_response, read_outcome
from tests.faults.tap import Tap
from tests.http_server import LoopbackServer
from tests.marks import repeated
from tests.platforms.ethereum.networks import with_open_defaults

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(300)]

two = pytest.mark.parametrize("testbed", ["besu-two-clusters"], indirect=True)
tiny = pytest.mark.parametrize("testbed", [str(Path(__file__).parent / "tiny.yaml")], indirect=True)


@contextlib.contextmanager
def tapped(testbed: FaultTestbed, tmp_path: Path) -> Iterator[dict[str, Tap]]:
    """A tap before each cluster's API server, by the cluster's name in the Network."""
    document: dict[str, Any] = yaml.safe_load(Path(testbed.kubeconfig).read_text())
    with contextlib.ExitStack() as stack:
        taps = {}
        for name, server in testbed.servers.items():
            taps[name] = Tap(server.port)
            stack.callback(taps[name].close)
            for entry in document["clusters"]:
                if entry["cluster"]["server"] == server.url:
                    entry["cluster"]["server"] = server.url.replace(str(server.port), str(taps[name].port))
        path = tmp_path / "tapped.kubeconfig"
        path.touch(0o600)
        path.write_text(yaml.safe_dump(document))
        testbed.kubeconfig = str(path)
        yield taps


@fault("hanging connections", "a cluster that never answers is named with exit code 3; nothing is changed anywhere")
@two
async def test_a_line_that_hangs_from_the_start(
    testbed: FaultTestbed, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(transport, "FIRST_RESPONSE_TIMEOUT", 0.5)
    with tapped(testbed, tmp_path) as taps:
        taps["west"].hang()
        before = testbed.writes("east")
        code, reasons = read_outcome(await testbed.deploy())
        assert code == 3
        assert "bevel-west" in reasons
        assert "the server did not respond in time" in reasons
        assert testbed.writes("east") == before


@fault("hanging connections", "new nodes wait for the link test through a restart of an API server, but not for ever")
@pytest.mark.parametrize("testbed", [str(Path(__file__).parent / "small.yaml")], indirect=True, ids=["small"])
@pytest.mark.parametrize(("silent_rounds", "is_given_up"), [(1, False), repeated(2, True)])
async def test_the_link_test_is_only_given_up_after_two_silent_rounds(
    testbed: FaultTestbed, monkeypatch: pytest.MonkeyPatch, silent_rounds: int, is_given_up: bool
) -> None:
    monkeypatch.setattr(link_step, "STALL_SECONDS", 0.2)
    # One question is tried 4 times, and aiohttp repeats a reset one.
    restart = ["reset"] * 8 * silent_rounds + ["unavailable"] * 8
    is_over = asyncio.Event()
    cancel = Cancellation()

    async def restart_server(request: Any) -> Any:
        if request.method == "POST" and request.path.endswith("/beta-bes/jobs"):
            await is_over.wait()  # the probe pod
        elif request.path == "/version" and restart:
            if restart.pop(0) == "reset":
                request.transport.abort()
            return make_error_response(503, "ServiceUnavailable", "starting")
        elif request.path == "/version":
            is_over.set()
        return None

    def when(event: Any) -> None:
        if event.type == "step-started" and event.step == "west/links":
            testbed.intercept("west", restart_server)
        if event.type == "notice" and event.code == "links-untested":
            is_over.set()
        if event.type == "step-started" and event.step == "east/alpha-bes/genesis":
            cancel.request()

    events = await testbed.deploy(when=when, cancel=cancel)
    untested = {e.step for e in events if e.type == "notice" and e.code == "links-untested"}
    assert ("west/links" in untested) == is_given_up
    assert "reset" not in restart
    assert read_outcome(events)[0] == ExitCode.INTERRUPTED, "the run never got to the genesis"


# ---------------------------------------------------------------- charts


#: what the patch of besu-node looks for; it renders nothing without an Ambassador
WEBSOCKETS = b"""
apiVersion: getambassador.io/v3alpha1
kind: Mapping
metadata:
  name: ws
spec:
  hostname: "{{ .Release.Name }}ws.example.test"
"""
#: as besu-node starts its program, in two places
COMMANDS = b"""apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-commands
data:
  one: |-
    /opt/besu/bin/besu \\
      --version
  other: |-
    /opt/besu/bin/besu \\
      --version
"""
#: as besu-node's hook enters its node in the list of peers
PEERS = b"""{{ define "besu-node.enodeURL" }}{{ .Release.Name }}{{ end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-peers
data:
  script: |-
    function update_peers_configmap {
      true
    }
    update_peers_configmap
"""
#: as besu-node annotates its pod
ANNOTATIONS = b"""{{- if false }}
  prometheus.io/scrape: "true"
{{- end }}
"""


def repository(testbed: FaultTestbed) -> LoopbackServer:
    """A Helm repository on loopback with the charts of a network."""
    web = LoopbackServer()
    entries: dict[str, list[dict[str, Any]]] = {}
    for step in build(testbed.network).steps:
        if not isinstance(step, ReleaseStep) or step.chart in entries:
            continue
        tree = dict(chart_of(step.chart, step.chart_version, manifests(step), origin="manifests").tree)
        if step.patches:
            tree |= {"templates/ws.yaml": WEBSOCKETS, "templates/commands.yaml": COMMANDS}
            tree |= {"templates/node-hooks-pre-install.yaml": PEERS}
            tree |= {"templates/node-statefulset.yaml": ANNOTATIONS}
        data = pack(tree, step.chart)
        web.pages[f"/{step.chart}.tgz"] = data
        entries[step.chart] = [
            {
                "version": step.chart_version,
                "urls": [f"{step.chart}.tgz"],
                "digest": hashlib.sha256(data).hexdigest(),
            }
        ]
    web.pages["/index.yaml"] = yaml.safe_dump({"apiVersion": "v1", "entries": entries}).encode()
    return web


@fault(
    "chart repository gone half-way",
    "gone while charts are fetched: exit code 2 names it, nothing is changed, what was fetched is kept",
)
@fault(
    "chart repository gone half-way", "gone once the plan is carried out: nobody needs it any more; the run succeeds"
)
@tiny
async def test_a_chart_repository_that_goes_away(testbed: FaultTestbed) -> None:
    # these charts have only what the patches of the open form with Bevel's defaults look for
    testbed.network = with_open_defaults(testbed.network).model_copy(update={"defaults": 2024, "access": "public"})
    testbed.network = with_chain_id(testbed.network, 1337)  # their genesis has no chain ID of its own
    charts = repository(testbed)
    url = f"http://{charts.host}"
    try:
        before = testbed.writes("east")
        charts.answers = 2  # the index and the first chart
        code, reasons = read_outcome(await testbed.deploy(charts=url))
        assert code == 2
        assert charts.host in reasons
        assert testbed.writes("east") == before
        charts.answers = None

        def when(event: Any) -> None:
            if event.type == "step-started" and charts.answers is None:
                charts.answers = len(charts.asked)
                charts.close()

        events = await testbed.deploy(charts=url, when=when)
        code, reasons = read_outcome(events)
        assert code == 0, reasons
        assert charts.answers is not None
        applied = [e for e in events if e.type == "release-applied"]
        assert len(applied) == 3
        assert sum(e.chart_source.startswith("repo:") for e in applied) == 2, "the third is our own chart of policies"
        fetched = [path for path in charts.paths() if path.endswith(".tgz")]
        assert fetched.count(fetched[0]) == 1, "the chart that had come is not fetched again"
    finally:
        with contextlib.suppress(OSError):
            charts.server.server_close()
