"""A user of a deployed network, who reads its diagnosis and does what it says."""

from __future__ import annotations

import asyncio
import io
import os
import shlex
import subprocess
from dataclasses import replace
from pathlib import Path

import yaml

from bevel_tui import api
from bevel_tui.api.backup import restore_backup, take_backup
from bevel_tui.api.inventory import read_deployed
from bevel_tui.api.repairs import is_fix, list_repairs
from bevel_tui.cli.output.status import print_status
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.network.load import parse
from bevel_tui.network.save import dump
from bevel_tui.records.findings import Finding
from bevel_tui.views.board.fix_lines import Fix
from bevel_tui.views.board.fixes import list_fixes
from bevel_tui.views.network_state import evaluate_networks, explain_networks
from tests.deployed import DeployedNetwork
from tests.tools import binaries

#: seconds before each look at a recovering network. Each look costs CPU, while waiting is free.
_RECOVERY_PAUSES = (15, 45, 120)


class User:
    """`snapshot`, `diagnosis` and `state` are what the user saw last. `cluster` and `namespace` are kubectl's defaults."""

    def __init__(self, deployed: DeployedNetwork, cluster: str, namespace: str) -> None:
        self.network = deployed.network
        self.options = deployed.options
        self.world = deployed.sandbox.runtime.world
        self.site = self.world.sites[cluster]
        self.namespace = namespace

    async def look(self, after: float = 0) -> Finding | None:
        """Run `diagnose` after that many seconds, and return the first finding."""
        await asyncio.sleep(after)
        self.snapshot = await api.snapshot([self.network], kubeconfig=self.options.kubeconfig, probe=True)
        self.diagnosis = api.diagnose(self.snapshot)
        self.state = evaluate_networks(self.snapshot, self.diagnosis)[self.network.name]
        return next(iter(self.diagnosis.findings), None)

    def list_fixes(self) -> list[Fix]:
        """Return the fixes that `status` prints for what the user saw last."""
        explanation = explain_networks(self.snapshot, self.diagnosis)
        fixes = list_fixes(self.snapshot, explanation)
        output = io.StringIO()
        print_status(TextStream(output, False), self.snapshot, self.diagnosis)
        printed = output.getvalue().partition("\nFix ")[2]
        for fix in fixes:  # for releases that are still to be installed, `status` only has the command that resumes
            is_waiting = {explanation.causes[number - 1].role for number in fix.causes} == {"waiting"}
            command = f"To resume it: bevel-tui deploy {self.network.name}" if is_waiting else fix.command
            assert command in printed or fix.command in printed, output.getvalue()
        for fix in fixes[:1]:
            assert " ".join(fix.advice.split()) in " ".join(printed.split()), output.getvalue()
        return fixes

    async def expect_healthy(self) -> None:
        for pause in _RECOVERY_PAUSES:
            if await self.look(pause) is None and self.state.word == "Healthy":
                return
        raise AssertionError((self.state.text, [(one.code, one.cause, one.remedy) for one in self.diagnosis.roots]))

    async def follow(self, finding: Finding) -> None:
        """Apply the repair that the dashboard suggests, or else run the printed command."""
        repair = next(iter(list_repairs(self.snapshot, finding)), None)
        if repair is None or not is_fix(repair, finding):
            await self.paste(finding.command)
        elif repair.is_deployment:
            await self.paste(repair.command)
        else:
            result = await api.act(repair, kubeconfig=self.options.kubeconfig)
            assert result.ok, result.message

    async def paste(self, command: str) -> None:
        """Run a printed command. bevel-tui's own commands run in this process, because they need its virtual clock."""
        name = self.network.name
        if command == f"bevel-tui deploy {name}":
            await self.deploy()
        elif command == f"bevel-tui deploy {name} --repair":
            await self.repair()
        elif command == f"bevel-tui plan {name} --diff":
            preview = await api.preview(self.network, self.options)
            assert [change for change in preview.changes if change.group == "refuse"] == []
        elif command == f"bevel-tui restore FILE --key KEY-FILE --context {self.site.name}":
            await self.restore()
        elif shlex.split(command)[:3] == ["bevel-tui", "check", name]:
            assert [event async for event in api.check(self.network, self.options)][-1].outcome == "unreachable"
        else:
            await self.run(command)

    async def run(self, script: str) -> None:
        """Run a shell script that must succeed. In it, `k` and `h` are kubectl and Helm in the user's namespace."""
        functions = (
            f'k() {{ kubectl --context {self.site.name} -n {self.namespace} "$@"; }}\n'
            f'h() {{ helm --kube-context {self.site.name} -n {self.namespace} "$@"; }}\n'
        )
        path = os.pathsep.join(map(str, (binaries.kubectl().parent, binaries.helm("3").parent, os.defpath)))
        home = Path(self.options.kubeconfig).parent  # the copies of a network share the discovery cache of kubectl
        environment = {"PATH": path, "KUBECONFIG": self.options.kubeconfig, "HOME": str(home)}
        shell = await asyncio.create_subprocess_exec(
            "bash", "-ec", functions + script, env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE
        )
        _, errors = await shell.communicate()
        assert shell.returncode == 0, (script, errors)

    async def back_up(self) -> None:
        self._backups = await take_backup(self.network, kubeconfig=self.options.kubeconfig)

    async def restore(self) -> None:
        for backup in self._backups:
            await restore_backup(backup, self.site.name, kubeconfig=self.options.kubeconfig)

    def edit_preset(self, fields: dict[str, object]) -> None:
        """Set fields of the preset, given by their dotted paths."""
        preset = yaml.safe_load(dump(self.network))
        for path, value in fields.items():
            *parents, key = path.split(".")
            part = preset
            for parent in parents:
                part = part.setdefault(parent, {})
            part[key] = value
        self.network = parse(yaml.safe_dump(preset))

    async def repair(self) -> None:
        stored = await read_deployed(self.network, kubeconfig=self.options.kubeconfig)
        await self._run_deployment(stored, replace(self.options, repair=True))

    async def deploy(self) -> None:
        await self._run_deployment(self.network, self.options)

    async def _run_deployment(self, network, options) -> None:
        events = [event async for event in api.deploy(network, options)]
        assert events[-1].outcome == "ok", (events[-1].outcome, events[-1].error, events[-1].remedy)


async def upgrade_by_hand(user, release, old, new):
    """Run `helm upgrade` with a chart that renders the release's manifest with one text replaced."""
    chart = Path(user.options.kubeconfig).parent / "edited-chart"
    (chart / "templates").mkdir(parents=True, exist_ok=True)
    (chart / "Chart.yaml").write_text("apiVersion: v2\nname: edited\nversion: 1.0.0\n")
    (chart / "templates" / "all.yaml").write_text('{{ .Files.Get "manifest" }}')
    await user.run(f"h get manifest {release} | sed 's|{old}|{new}|' > {chart}/manifest; h upgrade {release} {chart}")
