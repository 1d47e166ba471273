"""How well the diagnosis names causes: ``python benchmarks/diagnosis_quality.py [sandbox|planes]``.

Without an argument it judges the faults of `tests/diagnosis/reported/` (after public reports) and every healthy state of the
fixtures. It separates the faults that authors of rules know from those of `reported/unseen.py`, which the program has never
met: only these show what to expect of a new fault. With ``sandbox`` or ``planes`` it deploys a network, on simulated API servers or on real ones
(`tests/control_plane`), and makes the faults of `tests/diagnosis/broken_networks.py` in it, one after the other. It prints one line
per fault and the sums:

- exact: the first root names the cause, in its own sentence
- rough: the cause stands in the evidence of some finding, or below another root
- missed: nothing of it is said
- heals: of public reports, the remedy is one that the report or the documentation names, and no harmful one; in a deployed
  network, the proposed command has ended the fault
- none: the finding says that it has no known fix
- false alarms: findings of healthy states

Beside them stands whether `kubectl get events` and `kubectl describe` hold the cause.
"""

from __future__ import annotations

import asyncio
import re
import sys
import tempfile
from collections import Counter
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))

from bevel_tui.diagnosis.diagnose import diagnose  # noqa: E402
from bevel_tui.diagnosis.snapshot_file import from_tree  # noqa: E402
from tests.diagnosis import broken_networks  # noqa: E402
from tests.diagnosis.fixture_files import FILES, read_fixture  # noqa: E402
from tests.diagnosis.reported import KNOWN, ReportedFault, evaluate  # noqa: E402
from tests.diagnosis.reported.collection import collect  # noqa: E402
from tests.diagnosis.reported.unseen import UNSEEN  # noqa: E402


def kubectl_tells(fault: ReportedFault) -> tuple[bool, bool]:
    """Whether a warning event holds the cause in its own words, and whether the objects that `kubectl describe` shows do."""
    events = [event for cluster in fault.snapshot.clusters for event in cluster.of("Event")]
    named = {key.partition("/")[2] for key in fault.about.split()}
    objects = [
        (obj.get("status"), obj.get("spec"))
        for cluster in fault.snapshot.clusters
        for kind, held in cluster.objects.items()
        for obj in held
        if kind != "Event" and obj["metadata"]["name"] in named
    ]

    def holds(text: str) -> bool:
        return re.search(fault.cause, text, re.IGNORECASE) is not None

    told = any(holds(str(event.get("message"))) for event in events)
    return told, told or any(holds(str(obj)) for obj in objects)


def false_alarms() -> list[str]:
    """Findings of the fixtures' healthy states."""
    healthy = [(path, read_fixture(path)) for path in FILES if path.stem.startswith("near")]
    return [
        f"{path.parent.name}/{path.stem}: {finding.code}"
        for path, fixture in healthy
        if not fixture.get("yields")
        for finding in diagnose(from_tree(fixture["snapshot"])).findings
    ]


def judge_reports(title: str, faults: tuple[ReportedFault, ...]) -> None:
    """Judge faults after public reports, and print their sums."""
    grades: Counter[str] = Counter()
    remedies: Counter[str] = Counter()
    for fault in faults:
        grade, heals, first = evaluate(fault)
        remedy = "none" if first is None or "has no known fix" in first.remedy else "heals" if heals else "wrong"
        grades[grade] += 1
        remedies[remedy] += 1
        said = f"{first.code}: {first.cause}" if first else "nothing"
        print(f"{grade:7} {remedy:6} {fault.name:35} {said[:150]}")
        if "-v" in sys.argv and first is not None and (grade, remedy) != ("exact", "heals"):
            print(f"{'':16}{first.remedy} | {first.command}")
    events, described = (sum(column) for column in zip(*map(kubectl_tells, faults), strict=True))
    print(
        f"\n{title}, {len(faults)} faults: {grades['exact']} exact, {grades['rough']} rough, {grades['missed']} missed; remedies: "
        f"{remedies['heals']} heal, {remedies['none']} none, {remedies['wrong']} wrong. kubectl get events holds {events} causes, "
        f"with kubectl describe {described}\n"
    )


def reports() -> None:
    """Judge all public reports and all healthy states."""
    judge_reports("Met before", collect(KNOWN))
    if UNSEEN:
        judge_reports("Never met before", collect(UNSEEN))
    alarms = false_alarms()
    print(f"{len(alarms)} false alarms", *alarms, sep="\n")


@asynccontextmanager
async def planes(folder: Path) -> AsyncIterator[broken_networks.ShellUser]:
    """The network on a real control plane, whose nodes and pods are played."""
    from tests.control_plane import binary
    from tests.control_plane.planes import start, write_kubeconfig
    from tests.control_plane.simulator_process import SimulatorProcess

    built = binary.find()
    if built is None:
        raise SystemExit(f"The control plane is not built: {binary.INSTALL_HINT}")
    started = await asyncio.to_thread(start, built, folder / "planes", [broken_networks.CONTEXT])
    player = None
    try:
        simulator = write_kubeconfig(folder / "simulator", started, user="simulator")
        domains = [c.domain for c in broken_networks.network().clusters if c.domain]
        player = await asyncio.to_thread(
            lambda: SimulatorProcess(simulator, [broken_networks.CONTEXT], domains=domains, speed=20.0)
        )
        person = broken_networks.ShellUser(str(write_kubeconfig(folder / "kubeconfig", started)), folder)
        await person.deploy()
        yield person
    finally:
        if player is not None:
            player.stop()
        for plane in started:
            plane.stop()


async def deployed(where: str) -> None:
    """Make every fault in a deployed network, and do what is proposed."""
    with tempfile.TemporaryDirectory() as folder:
        made = planes(Path(folder)) if where == "planes" else broken_networks.sandbox(Path(folder))
        async with made as person:
            played = []
            for fault in broken_networks.MANUAL_FAULTS:
                if fault.simulated and where == "planes":
                    continue
                played.append(one := await broken_networks.inject_and_repair(fault, person))
                said = f"{one.first.code}: {one.first.cause}" if one.first else "nothing"
                print(f"{one.grade:7} {'heals' if one.healed else '-':6} {fault.name:30} {said[:140]}", flush=True)
                if one.left:
                    print(f"{'':16}left: {'; '.join(one.left)[:300]}")
    grades = [one.grade for one in played]
    print(
        f"\n{len(played)} faults: {grades.count('exact')} exact, {grades.count('rough')} rough, {grades.count('missed')} missed; "
        f"{sum(one.healed for one in played)} commands heal. kubectl get events holds {sum(one.events for one in played)} causes, "
        f"kubectl describe {sum(one.described for one in played)}"
    )


if __name__ == "__main__":
    wanted = next((argument for argument in sys.argv[1:] if argument in {"sandbox", "planes"}), None)
    if wanted is None:
        reports()
    else:
        asyncio.run(deployed(wanted))
