"""Derive remedies from a message and the cluster's objects: who provides what is missing, and where a setting comes from.

The rules propose what helps against a kind of error. Often the cluster tells more: the message names an object, a right, a file, an
option or an address, and the snapshot knows who creates, grants, mounts, sets or serves it. Such a remedy replaces the general one.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator

from bevel_tui.diagnosis.command_effects import find_effect
from bevel_tui.diagnosis.finding import get_advice, replace_remedy
from bevel_tui.diagnosis.knowledge.advice import CHART_VALUES, CONNECT, KEEP_IDENTITY, NO_REMEDY, has_advice
from bevel_tui.diagnosis.messages.match_error_phrases import derive_from_statement, derive_option
from bevel_tui.diagnosis.messages.quoted_message import Complaint, Remedy, find_reporting_pod
from bevel_tui.diagnosis.remedies.connection_remedies import derive_api_server, derive_mesh, derive_target
from bevel_tui.diagnosis.remedies.missing_api_remedies import (
    derive_api_version,
    derive_definition,
    derive_field,
    derive_limit_range,
    derive_object,
    derive_right,
)
from bevel_tui.diagnosis.remedies.missing_file_remedies import derive_file, derive_file_access, derive_full_volume
from bevel_tui.records.findings import Finding
from bevel_tui.records.snapshot import ClusterSnapshot

#: codes of connections that a component refuses
_CONNECTIONS = frozenset({"FAB-ORDERER", "POD-CONNECT"})


def _has_general_remedy(finding: Finding) -> bool:
    return has_advice(get_advice(finding), CONNECT, NO_REMEDY)


def _derive_unreachable(complaint: Complaint) -> Remedy | None:
    """Only replace advice that does not know the other side."""
    is_general = complaint.finding.code in _CONNECTIONS or _has_general_remedy(complaint.finding)
    return derive_target(complaint) if is_general else None


Derivation = Callable[[Complaint], Remedy | None]

#: codes of findings that quote a message of a program
_LOGS = frozenset({"JOB-BACKOFF", "POD-CRASH", "POD-INIT", "POD-LOG", "POD-STALLED"})
#: codes of findings that quote a message of Kubernetes or of a controller; their evidence has the whole message
_MESSAGES = frozenset(
    {
        "CONDITION",
        "EVENT",
        "HELM-FAILED",
        "POD-RBAC",
        "POD-SANDBOX",
        "POD-STATE",
        "PVC-PROV",
        "MOUNT-FAIL",
        "SVC-LBPEND",
        "TLS-MISSING",
        "WL-CREATE",
    }
)
#: the first remedy counts, so exact messages are first
_DERIVATIONS: tuple[tuple[frozenset[str], Derivation], ...] = (
    (_LOGS | _MESSAGES, derive_right),
    (_LOGS | _MESSAGES | {"FLUX-NOTREADY"}, derive_definition),
    (_LOGS | _MESSAGES, derive_api_version),
    (_MESSAGES, derive_limit_range),
    (frozenset({"EVENT", "WL-CREATE"}), derive_field),
    (_LOGS | _MESSAGES, derive_object),
    (_LOGS, derive_option),
    (_LOGS | {"DATA-OWNER"}, derive_file_access),
    (_LOGS, derive_file),
    (frozenset({"PVC-FULL"}), derive_full_volume),
    (_LOGS | _CONNECTIONS | {"POD-EGRESS", "VLT-NET"}, derive_mesh),
    (_LOGS | _CONNECTIONS | {"POD-SANDBOX"}, derive_api_server),
    (_LOGS | _CONNECTIONS, _derive_unreachable),
)
_CODES = frozenset().union(*(codes for codes, _ in _DERIVATIONS), {"POD-ATTACH", "POD-CFG", "POD-START", "PVC-RESIZE"})
#: apiserver: pkg/admission/plugin/webhook, errors of calls
_WEBHOOK = "calling webhook"


def derive_remedies(cluster: ClusterSnapshot, findings: Iterable[Finding]) -> Iterator[Finding]:
    """Replace general remedies by those that follow from the cluster's objects."""
    for finding in findings:
        is_open = finding.code in _CODES and not has_advice(get_advice(finding), KEEP_IDENTITY)
        remedy = _derive_remedy(cluster, finding) if is_open else None
        if remedy is not None:
            repairs = find_effect(finding.command) != "reads" and find_effect(remedy.command) == "reads"
            command = finding.command if repairs else remedy.command or finding.command
            yield replace_remedy(finding, remedy.text, command)
        elif has_advice(get_advice(finding), CHART_VALUES):
            yield _add_origin_of_values(cluster, finding)
        else:
            yield finding


def _derive_remedy(cluster: ClusterSnapshot, finding: Finding) -> Remedy | None:
    text = finding.facts.quotation if finding.code in _LOGS else " ".join((*finding.evidence, finding.facts.quotation))
    if _WEBHOOK in text:
        return None  # the message is about the webhook, and its own finding knows more
    if finding.code == "WL-CREATE" and not cluster.covers(finding.namespace):
        return None  # no release of a network provides what the cluster's own programs lack
    complaint = Complaint(cluster, finding, text, find_reporting_pod(cluster, finding))
    for codes, derive in _DERIVATIONS:
        if finding.code in codes and (remedy := derive(complaint)):
            return remedy
    return derive_from_statement(complaint) if _has_general_remedy(finding) else None


def _add_origin_of_values(cluster: ClusterSnapshot, finding: Finding) -> Finding:
    """Name the preset's fields for the pods of a network. A command that changes something is kept."""
    complaint = Complaint(cluster, finding, finding.facts.quotation, find_reporting_pod(cluster, finding))
    if not complaint.network:
        return finding
    command = finding.command if find_effect(finding.command) != "reads" else complaint.settings.command
    fields = (
        " These settings come from `pods` in the preset: `images`, `resources`, or as the last resort `roles.ROLE.values`. "
        "Change them there, then deploy again."
    )
    return replace_remedy(finding, get_advice(finding) + fields, command)
