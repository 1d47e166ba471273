"""The corrections of open-source Corda's pods. A running release gets them with its next upgrade, a new one at once.

Append new ones at the end.
"""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.platforms.common.container_changes import ContainerChange, correct_containers
from bevel_tui.platforms.corda.expected_node_objects import NODE_CONTAINER, NOTARY_RETRY, TOKENLESS_LOGS
from bevel_tui.platforms.corda.names import P2P_PORT
from bevel_tui.records.corrections import Correction, mark_correction
from bevel_tui.records.steps import ReleaseStep

PATIENT_PROBES = Correction(
    "corda-patient-probes", "A node counts as ready before it listens, and Kubernetes restarts one that starts slowly."
)
REPEATED_REGISTRATION = Correction(
    "corda-repeated-registration", "A notary does not repeat a failed registration, so the network has no notary."
)

_LISTENS = {"tcpSocket": {"port": P2P_PORT}, "timeoutSeconds": 10}
_LIVENESS = {**_LISTENS, "periodSeconds": 30}
#: Each start runs Java twice, and migrates the database. The chart allows 125 seconds for that, and this half an hour.
_WAITS_FOR_START = ContainerChange(
    startup={**_LISTENS, "periodSeconds": 5, "failureThreshold": 360}, liveness=_LIVENESS
)
_IS_READY_AT_ONCE = ContainerChange(liveness={**_LIVENESS, "initialDelaySeconds": 1800})

_IS_REGISTERED = 'test -e /tmp/done || { echo "the network map has not accepted this notary yet"; exit 1; }'
_TELLS_REGISTRATION = ContainerChange(
    readiness={"exec": {"command": ["sh", "-c", _IS_REGISTERED]}, "periodSeconds": 5, "timeoutSeconds": 10}
)


def correct_node(step: ReleaseStep, *, is_notary: bool, is_registered_by_founder: bool) -> ReleaseStep:
    """Return the release of a node or notary with its corrections.

    The founder registers a member's notary when its pod is ready, and a validating notary does not start before that.
    Its pod must therefore not wait for the node.
    """
    probes = _IS_READY_AT_ONCE if is_registered_by_founder else _WAITS_FOR_START
    step = mark_correction(PATIENT_PROBES, step, correct_containers(step, {NODE_CONTAINER: probes}))
    if not is_notary or is_registered_by_founder:
        return step
    corrected = replace(step, patches=(*step.patches, NOTARY_RETRY))
    if TOKENLESS_LOGS in step.patches:
        corrected = correct_containers(corrected, {"corda-logs": _TELLS_REGISTRATION})
    return mark_correction(REPEATED_REGISTRATION, step, corrected)
