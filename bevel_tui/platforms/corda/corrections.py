"""Corrections for the pods of open-source Corda.

New releases get them immediately, and running releases get them with their next upgrade. Add new corrections at the
end.
"""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.charts.corrections import Correction, mark_correction
from bevel_tui.platforms.common.container_changes import ContainerChange, correct_containers
from bevel_tui.platforms.corda.expected_node_objects import NODE_CONTAINER, NOTARY_RETRY, TOKENLESS_LOGS
from bevel_tui.platforms.corda.names import P2P_PORT
from bevel_tui.records.steps import ReleaseStep

SLOW_START_PROBES = Correction(
    "corda-patient-probes", "Nodes are reported ready before they listen, and are restarted if they start slowly."
)
REGISTRATION_RETRY = Correction(
    "corda-repeated-registration", "A notary does not retry a failed registration, leaving the network without one."
)

_TCP_PROBE = {"tcpSocket": {"port": P2P_PORT}, "timeoutSeconds": 10}
_LIVENESS = {**_TCP_PROBE, "periodSeconds": 30}
#: Every startup runs Java twice and migrates the database. The chart allows 125 seconds; this probe allows 30 minutes.
_WAITS_FOR_START = ContainerChange(
    startup={**_TCP_PROBE, "periodSeconds": 5, "failureThreshold": 360}, liveness=_LIVENESS
)
_READY_IMMEDIATELY = ContainerChange(liveness={**_LIVENESS, "initialDelaySeconds": 1800})

_IS_REGISTERED = 'test -e /tmp/done || { echo "the network map has not accepted this notary yet"; exit 1; }'
_READY_WHEN_REGISTERED = ContainerChange(
    readiness={"exec": {"command": ["sh", "-c", _IS_REGISTERED]}, "periodSeconds": 5, "timeoutSeconds": 10}
)


def correct_node(step: ReleaseStep, *, is_notary: bool, is_registered_by_founder: bool) -> ReleaseStep:
    """Return the release of a node or notary with the corrections applied.

    The founder only registers another organization's notary once the notary's pod is ready, but a validating notary
    does not start until it is registered. To avoid a deadlock, such a pod must become ready without waiting for Corda
    to start.
    """
    probes = _READY_IMMEDIATELY if is_registered_by_founder else _WAITS_FOR_START
    step = mark_correction(SLOW_START_PROBES, step, correct_containers(step, {NODE_CONTAINER: probes}))
    if not is_notary or is_registered_by_founder:
        return step
    corrected = replace(step, patches=(*step.patches, NOTARY_RETRY))
    if TOKENLESS_LOGS in step.patches:
        corrected = correct_containers(corrected, {"corda-logs": _READY_WHEN_REGISTERED})
    return mark_correction(REGISTRATION_RETRY, step, corrected)
