"""The list of static peers, which the patched hooks of several nodes change at the same time."""

from __future__ import annotations

import asyncio
import json
import shutil
from pathlib import Path
from typing import Any

import pytest

from bevel_tui.charts.chart_files import PatchMismatchError
from bevel_tui.platforms.ethereum.patches.node import peers_at_once
from bevel_tui.records.steps import ObjectRef
from tests.marks import repeat_except

PATH = "templates/node-hooks-pre-install.yaml"
HOOKS = {
    "besu": "  function update_peers_configmap {\n    kubectl replace -f -\n  }\n  update_peers_configmap /tmp/enode\n",
    "quorum": '  quorum_peers_configmap="quorum-peers"\n  if true; then\n    kubectl replace -f -\n  fi\n',
}


def patched(platform: str) -> str:
    return peers_at_once.apply({PATH: HOOKS[platform].encode()})[PATH].decode()


@pytest.mark.skipif(not (shutil.which("kubectl") and shutil.which("jq")), reason="needs kubectl and jq")
@pytest.mark.parametrize("platform", repeat_except(HOOKS, "besu"))
async def test_nodes_that_enter_together_are_all_listed(platform: str, open_plan_runner: Any, tmp_path: Path) -> None:
    async with open_plan_runner("besu-one-cluster") as run:
        context = run.contexts["east"]

        async def enter(number: int) -> None:
            script = (
                patched(platform)
                .replace("{{ .Release.Namespace }}", "default")
                .replace("/tmp/", f"{tmp_path}/{number}-")
            )
            script = script.replace("{{ .Release.Name }}", f"node-{number}")
            script = script.replace(
                f'{{{{ include "{platform}-node.enodeURL" . }}}}', f"node-{number}.example.test:30303"
            )
            (tmp_path / f"{number}-enode").write_text("ab")
            script = script.replace(
                "kubectl ",
                f"kubectl --cache-dir {tmp_path}/cache --kubeconfig {run.box.kubeconfig} --context {context} ",
            )
            hook = await asyncio.create_subprocess_exec("bash", "-c", f"node_key_pub=ab\n{script}")
            assert await hook.wait() == 0

        await asyncio.gather(*(enter(number) for number in (1, 2, 10)))
        await enter(1)  # a second time, as after a failed installation
        found = await run.box.clients[context].get(ObjectRef("v1", "ConfigMap", f"{platform}-peers", "default"))
    assert json.loads(found["data"]["static-nodes.json"]) == [
        f"enode://ab@node-{number}.example.test:30303?discport=0" for number in (1, 10, 2)
    ]


def test_a_hook_without_a_list_is_refused() -> None:
    with pytest.raises(PatchMismatchError, match="0 times"):
        peers_at_once.apply({PATH: b"  echo done\n"})
