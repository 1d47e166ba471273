"""Write a support archive with everything that someone else needs to analyse a problem, with secrets masked.

The archive is a .tar.gz of text files: the snapshot (for `bevel-tui diagnose --snapshot`), findings, events, logs,
checks, the networks' presets and plans, versions, and a list of what was masked. That list gives the kind, location and
number of the masked values, but not the values themselves.
"""

from __future__ import annotations

import gzip
import io
import json
import platform
import sys
import tarfile
from collections.abc import Iterator
from datetime import UTC, datetime
from importlib.metadata import PackageNotFoundError, version
from pathlib import Path

import bevel_tui
from bevel_tui.diagnosis.snapshot_file import from_tree, to_tree
from bevel_tui.masking.redaction import Redaction
from bevel_tui.network.load import parse_stored
from bevel_tui.plan import render
from bevel_tui.plan.build import build
from bevel_tui.records.errors import BevelError
from bevel_tui.records.findings import Diagnosis
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot
from bevel_tui.text.text_files import replace_file


def write(snapshot: Snapshot, diagnosis: Diagnosis, path: Path) -> tuple[str, ...]:
    """Write the archive so that only its owner can read it, and return the names of the files in it. Raises OSError."""
    redaction = Redaction()
    files = dict(_render_files(snapshot, diagnosis, redaction))
    files["REDACTED.txt"] = redaction.page()
    raw = io.BytesIO()
    with tarfile.open(fileobj=raw, mode="w") as archive:
        for name, text in files.items():
            content = text.encode()
            entry = tarfile.TarInfo(f"bevel-tui-bundle/{name}")
            entry.size = len(content)
            entry.mode = 0o600
            entry.mtime = int(snapshot.taken)
            archive.addfile(entry, io.BytesIO(content))
    replace_file(path, gzip.compress(raw.getvalue(), mtime=0), is_private=True)
    return tuple(files)


def _render_files(snapshot: Snapshot, diagnosis: Diagnosis, redaction: Redaction) -> Iterator[tuple[str, str]]:
    clean = redaction.tree("snapshot.json", to_tree(snapshot))
    from_tree(clean)  # verify that the masked snapshot can still be loaded
    yield "snapshot.json", json.dumps(clean, indent=1, sort_keys=True, ensure_ascii=False)
    findings = [{"id": f.id, **f.model_dump(mode="json")} for f in diagnosis.findings]
    yield "findings.json", _to_json(redaction.tree("findings.json", findings))
    yield "checks.json", _to_json(redaction.tree("checks.json", [c.model_dump(mode="json") for c in snapshot.checks]))
    yield "versions.json", _to_json(_collect_versions(snapshot))
    for cluster in snapshot.clusters:
        name = f"clusters/{_safe_name(cluster.cluster)}"
        yield f"{name}/events.txt", redaction.text(f"{name}/events.txt", _list_events(cluster))
        yield f"{name}/releases.txt", redaction.text(f"{name}/releases.txt", _list_releases(cluster))
        for key, lines in sorted(cluster.logs.items()):
            file = f"{name}/logs/{_safe_name(key)}.log"
            yield file, redaction.text(file, "\n".join(lines) + "\n")
    for network in snapshot.networks:
        name = f"networks/{_safe_name(network.name)}"
        yield f"{name}/network.yaml", redaction.text(f"{name}/network.yaml", network.document)
        plan = _describe_plan(network.document)
        if plan:
            yield f"{name}/plan.txt", redaction.text(f"{name}/plan.txt", plan)


def _to_json(value: object) -> str:
    return json.dumps(value, indent=1, ensure_ascii=False) + "\n"


def _safe_name(name: str) -> str:
    """Sanitize a name for use as a single path component."""
    return "".join(c if c.isalnum() or c in "-_." else "_" for c in name).strip(".") or "_"


def _list_events(cluster: ClusterSnapshot) -> str:
    rows = []
    for event in cluster.of("Event"):
        when = event.text("lastTimestamp") or event.text("eventTime")
        subject = f"{event.subject.namespace or '-'} {event.subject.kind}/{event.subject.name}"
        rows.append(f"{when} {event.type} {event.reason} x{event.count} {subject}: {event.message}")
    return "\n".join(sorted(rows)) + "\n"


def _list_releases(cluster: ClusterSnapshot) -> str:
    rows = [
        f"{r.namespace}/{r.name} revision {r.revision} {r.status} {r.description}".rstrip() for r in cluster.releases
    ]
    return "\n".join(rows) + "\n"


def _describe_plan(document: str) -> str:
    try:
        plan = render.text(build(parse_stored(document, source="the inventory")))
    except BevelError:
        return ""
    return f"{plan}\nThis is the plan for a new network. snapshot.json has the ports of the deployed nodes.\n"


def _collect_versions(snapshot: Snapshot) -> dict[str, object]:
    packages = {}
    for name in ("kubernetes", "textual", "pydantic", "aiohttp", "dnspython", "helm-python-sdk"):
        try:
            packages[name] = version(name)
        except PackageNotFoundError:
            packages[name] = "not installed"
    return {
        "bevel-tui": bevel_tui.__version__,
        "python": sys.version.split()[0],
        "platform": platform.platform(),
        "packages": packages,
        "taken": datetime.fromtimestamp(snapshot.taken, UTC).isoformat(),
        "clusters": {
            cluster.cluster: {
                "state": cluster.access.state,
                "kubernetes": cluster.access.version,
                "simulated": cluster.simulated,
                "unreadable": dict(cluster.unreadable),
            }
            for cluster in snapshot.clusters
        },
    }
