"""The records of a Fabric network after complete and failed deployments."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.network.changes.history import RecordedState, of_data, to_data
from bevel_tui.plan.build import build
from bevel_tui.platforms.common.permanent_facts import Installed
from bevel_tui.records.steps import ReleaseStep


def assets(sequence, **fields):
    image = {"image": f"registry.example.test/assets:{sequence}"}
    return [{"name": "assets", "version": str(sequence), "sequence": sequence, "external": image, **fields}]


def releases(wanted, recorded_state):
    return {step.id: step for step in build(wanted, recorded_state).steps if isinstance(step, ReleaseStep)}


def stored(recorded_state):
    return of_data(to_data(recorded_state), recorded_state.applied)


def record_deployment(wanted, recorded_state=None):
    return stored((recorded_state.after(wanted) if recorded_state else RecordedState.of(wanted)).settle({}, "complete"))


def record_failed_deployment(recorded_state, wanted, *, done=(), begun=(), is_old=False):
    """The past after a run that has installed only these of its new releases, each as ``namespace/release``."""
    planned = recorded_state.after(wanted)
    seen = {
        name: Installed("done", step.values) for name, step in releases(recorded_state.applied, recorded_state).items()
    }
    for name, step in releases(wanted, planned).items():
        progress = "done" if name.endswith(tuple(done)) else "begun" if name.endswith(tuple(begun)) else None
        if not step.managed:
            seen[name] = Installed("begun")
        elif progress or name not in seen:
            seen[name] = Installed(progress, step.values) if progress else Installed("absent")
    data = {key: text for key, text in to_data(planned).items() if not (is_old and key == "facts.json")}
    return stored(of_data(data, wanted).settle(seen))


def leaving(recorded_state, name):
    (organization,) = (one for one in recorded_state.applied.organizations if one.name == name)
    return replace(recorded_state, leaving=((organization, recorded_state.applied.cluster(organization.cluster)),))
