"""How long a deployment takes, what it waits for, and what the same plan takes in helmfile's order.

Pods take the seconds that `pods.json` says: the quickest of real runs by chart, read from their journals (`--learn`). The plan
is then carried out by the engine's own scheduler in virtual time, so that the figures are the same on every machine, and
again as `helmfile sync` does it: level by level, each release to its end, without checks.

    .venv/bin/python benchmarks/deployment.py [PRESET...]
    .venv/bin/python benchmarks/deployment.py --learn RUN/events.jsonl...    # from runs in real clusters
    .venv/bin/python benchmarks/deployment.py --sandbox                      # a real run: overhead, memory, second run
"""

from __future__ import annotations

import argparse
import asyncio
import json
import resource
import sys
from collections import defaultdict
from collections.abc import Callable, Coroutine, Hashable, Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any

import looptime

from bevel_tui import api
from bevel_tui.clusters.options import RunOptions
from bevel_tui.interop.export.releases import ExportPlan
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.execute_plan import BEGUN, list_needs_and_milestones
from bevel_tui.operations.deploy.run.task_scheduler import Result, Task, TaskHold, execute
from bevel_tui.plan.graph import Plan
from bevel_tui.records.steps import CheckStep, ReleaseStep, Step, StepNeed
from bevel_tui.sandbox.process import start

PODS = Path(__file__).with_name("pods.json")
PRESETS = ("presets/fabric-two-clusters.yaml", "presets/besu-two-clusters.yaml", "presets/quorum-two-clusters.yaml")
#: moments of a release, in seconds from its start: Helm has applied it, its Jobs have ended, its pods are ready, all is
MOMENTS = ("applied", "made", "ready", "end")
#: a chart that no journal has
OTHER = {"applied": 3.0, "made": 3.0, "ready": 10.0, "end": 10.0}
#: seconds of steps that are no releases
PLAIN = {"check": 2.0, "address": 1.0, "dns": 1.0}

Moments = Mapping[str, float]


def learned(journals: Iterable[Path]) -> dict[str, dict[str, float]]:
    """The moments of every chart that these runs have installed: of each the quickest, because a busy machine only adds to it."""
    seen: dict[str, dict[str, list[float]]] = defaultdict(lambda: defaultdict(list))
    for journal in journals:
        charts: dict[str, str] = {}
        began: dict[str, float] = {}
        found: dict[str, dict[str, float]] = defaultdict(dict)
        for event in map(json.loads, journal.read_text(encoding="utf-8").splitlines()):
            if event["type"] == "run-started":
                charts = {step["id"]: step["chart"] for step in event["steps"] if step["chart"]}
            elif event["type"] == "step-started":
                began[event["step"]] = event["time"]
            elif event["type"] == "release-applied" and event["action"] == "install":
                found[event["step"]]["applied"] = event["time"] - began[event["step"]]
            elif event["type"] == "resource-changed" and event["state"] == "ready" and event["step"] in began:
                moment = "made" if event["kind"] == "Job" else "ready"
                found[event["step"]][moment] = event["time"] - began[event["step"]]
            elif event["type"] == "step-finished" and event["outcome"] == "ok" and "applied" in found[event["step"]]:
                moments = found[event["step"]] | {"end": event["duration"]}
                for moment in MOMENTS:
                    seen[charts[event["step"]]][moment].append(moments.get(moment, moments["applied"]))
    return {chart: {m: round(min(v[m]), 1) for m in MOMENTS} for chart, v in sorted(seen.items())}


def virtual(work: Coroutine[Any, Any, Any]) -> Any:
    """What a coroutine comes to in an event loop whose time passes at once."""
    loop = looptime.new_event_loop(start=0)
    try:
        return loop.run_until_complete(work)
    finally:
        loop.close()


def moments(step: Step, pods: Mapping[str, Moments]) -> Moments:
    """When what of a step is there."""
    if isinstance(step, ReleaseStep):
        return pods.get(step.chart, OTHER)
    return {"end": PLAIN.get(step.kind, 0.1)}


def ours(plan: Plan, pods: Mapping[str, Moments]) -> tuple[list[Task], dict[str, Result]]:
    """The plan as a deployment carries it out."""
    needs, parts = list_needs_and_milestones(plan.steps)
    steps = {step.id: step for step in plan.steps}
    wanted: dict[str, set[Hashable]] = defaultdict(set)
    for table in parts.values():
        for need, part in table.items():
            wanted[need].add(part)
    tasks = [Task(step.id, needs[step.id], parts=parts.get(step.id, {})) for step in plan.steps]
    ended = {step.id: asyncio.Event() for step in plan.steps}

    async def perform(task: Task, hold: TaskHold) -> Result:
        step = steps[task.id]
        hold.reached(BEGUN)
        for part in wanted[task.id]:
            if isinstance(part, StepNeed) and part.until == "begun":
                hold.reached(part)
        if isinstance(step, CheckStep):
            for need in task.needs:
                await ended[need].wait()
        when = moments(step, pods)
        now = 0.0
        for moment in sorted(when, key=lambda m: (when[m], MOMENTS.index(m))):
            await asyncio.sleep(max(0.0, when[moment] - now))
            now = max(now, when[moment])
            for part in wanted[task.id]:
                if isinstance(part, StepNeed) and part.until == moment:
                    hold.reached(part)
        ended[task.id].set()
        return Result("ok")

    return tasks, virtual(execute(tasks, perform))


def helmfile(network: Network, plan: Plan, pods: Mapping[str, Moments]) -> float:
    """Seconds of `helmfile sync`: releases whose needs are of earlier levels run together, then come the next ones."""
    work = ExportPlan(network, plan)
    level: dict[str, int] = {}
    for step in work.releases:
        level[step.id] = 1 + max((level[other.id] for other in work.before(step)), default=-1)
    longest: dict[int, float] = defaultdict(float)
    for step in work.releases:
        longest[level[step.id]] = max(longest[level[step.id]], moments(step, pods)["end"])
    return sum(longest.values())


def critical(tasks: Sequence[Task], results: Mapping[str, Result]) -> list[str]:
    """The way back from the step that ended last: each line says for what of the step before it was waited."""
    by_id = {task.id: task for task in tasks}

    def there(task: Task, need: str) -> float:
        result = results[need]
        return result.parts.get(task.parts.get(need), result.finished or 0.0)

    task = max(tasks, key=lambda t: results[t.id].finished or 0.0)
    until = results[task.id].finished or 0.0
    what = "its end"
    lines = []
    while True:
        began = results[task.id].started or 0.0
        lines.append(f"  {began:6.1f} {until - began:+6.1f} s  {task.id}: {what}")
        if not task.needs:
            return lines[::-1]
        need = max(task.needs, key=lambda n: there(task, n))
        if task.parts.get(need) == BEGUN:  # a check waits for the ends itself
            need = max(task.needs, key=lambda n: results[n].finished or 0.0)
            until = results[need].finished or 0.0
            what = "its end"
        else:
            until = there(task, need)
            what = _words(task.parts.get(need))
        task = by_id[need]


def _words(part: Hashable | None) -> str:
    if not isinstance(part, StepNeed):
        return "its end"
    objects = ", ".join(f"{ref.kind} {ref.name}" for ref in part.objects[:2])
    more = f" and {len(part.objects) - 2} more" if len(part.objects) > 2 else ""
    return f"until {part.until}{f' ({objects}{more})' if objects else ''}"


def compare(preset: str, pods: Mapping[str, Moments]) -> None:
    """Print one plan's figures."""
    network = api.load(preset)
    plan = api.plan(network)
    tasks, results = ours(plan, pods)
    took = max(result.finished or 0.0 for result in results.values())
    other = helmfile(network, plan, pods)
    print(f"{preset}: {took:.0f} s with checks, helmfile {other:.0f} s without; ratio {took / other:.2f}")
    print("\n".join(critical(tasks, results)))


# ---------------------------------------------------------------- the sandbox


def wide(clusters: int) -> Network:
    """One founder with four validators and a member per further cluster."""
    names = [f"c{number + 1}" for number in range(clusters)]
    document: dict[str, Any] = {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": "benchmark",
        "platform": {"type": "besu"},
        "gateway": {"type": "ambassador"},
        "clusters": [
            {"name": name, "context": name, "domain": f"{name}.example.test", "provider": "other"} for name in names
        ],
        "organizations": [
            {"name": f"org{name}", "cluster": name, "besu": {"validators": 0 if number else 4, "members": 1}}
            for number, name in enumerate(names)
        ],
    }
    return Network.model_validate(document)


async def sandbox(clusters: int, speed: float) -> int:
    """Deploy twice and print what the run itself costs (aims: 1.10 of the critical path, 3 s for the second run, 200 MB;
    the sandbox and the Helm workers are processes of their own). The first run's exit code."""
    wanted = wide(clusters)
    handle = await start([c.context for c in wanted.clusters], speed=speed)

    async def run(heard: Callable[[Any], None] = lambda event: None) -> Any:
        async for event in api.deploy(wanted, RunOptions(kubeconfig=str(handle.kubeconfig), journal=False)):
            heard(event)
        return event

    try:
        first, second = await run(), await run()
    finally:
        await handle.stop()
    memory = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / (1024 if sys.platform != "darwin" else 1024**2)
    print(f"clusters       {clusters}, speed {speed:g}")
    print(f"run            {first.duration:6.1f} s, {first.duration / first.critical_path:.2f} of its critical path")
    print(f"second run     {second.duration:6.1f} s")
    print(f"peak memory    {memory:6.0f} MB")
    return int(first.exit_code)


def main() -> int:
    """The command line."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("presets", nargs="*", default=PRESETS)
    parser.add_argument("--learn", nargs="+", type=Path, metavar="JOURNAL", help="write pods.json anew from these runs")
    parser.add_argument("--sandbox", action="store_true")
    parser.add_argument("--clusters", type=int, default=6)
    parser.add_argument("--speed", type=float, default=1.0)
    options = parser.parse_args()
    if options.learn:
        PODS.write_text(json.dumps(learned(options.learn), indent=1) + "\n", encoding="utf-8")
        return 0
    if options.sandbox:
        return asyncio.run(sandbox(options.clusters, options.speed))
    for preset in options.presets:
        compare(preset, json.loads(PODS.read_text(encoding="utf-8")))
    return 0


if __name__ == "__main__":
    sys.exit(main())
