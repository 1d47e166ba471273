"""Renders the table row and the details of a kubeconfig context in the wizard's Clusters step."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence

from rich.text import Text

from bevel_tui.network.wizard.choices import name_gateway
from bevel_tui.records.survey import SurveyRow
from bevel_tui.text.display.state_labels import few
from bevel_tui.ui.widgets.options import FactList

_STATES = {
    "waiting": "· pending",
    "asking": "… checking",
    "login": "? needs login",
    "reachable": "● ready",
    "dead": "- unreachable",
}
_STATE_STYLES = {"reachable": "green", "login": "yellow"}
#: Maps a problem code to its text in the table and its label in the details
_PROBLEM_LABELS = {
    "CLUSTER-IPV6": ("IPv6 only", "Network"),
    "PVC-NOSC": ("no storage", "Storage"),
    "PVC-PROV": ("no storage", "Storage"),
    "SVC-LBPEND": ("no balancer", "Load balancer"),
    "SVC-NONODE": ("no balancer", "Load balancer"),
}
#: The columns and their default widths
_COLUMNS = {
    "Use": 3,
    "Context": 22,
    "State": 14,
    "Version": 8,
    "Provider": 9,
    "Nodes": 5,
    "Storage": 12,
    "Balancer": 8,
    "RBAC": 10,
    "Installed": 14,
}
#: Columns to drop, in this order, when space is short. The details below the table have the same information.
_OPTIONAL_COLUMNS = ("Installed", "Version", "Storage", "RBAC", "Balancer")


def context_cells(row: SurveyRow, columns: dict[str, int], *, used: bool) -> tuple[Text, ...]:
    """Return a context's cells for the given columns. `used` is whether the context is selected."""
    grey = "dim" if row.state in ("dead", "waiting") else ""
    is_dead = row.state == "dead"
    selected_style = "bold" if used else ""
    cells = {
        "Use": Text("[x]", "bold green") if used else Text("[ ]", grey),
        "Context": Text(shortened(row.context, columns["Context"]), grey if is_dead else selected_style),
        "State": Text(_format_state(row), "yellow" if _format_warning(row) else _STATE_STYLES.get(row.state, grey)),
    }
    facts = {} if is_dead else _list_context_facts(row)
    cells |= {name: Text(_truncate(facts.get(name, ""), columns[name]), grey) for name in columns if name not in cells}
    return tuple(cells[name] for name in columns)


def _format_state(row: SurveyRow) -> str:
    return "to be created" if row.is_planned else _format_warning(row) or _STATES[row.state]


def _format_warning(row: SurveyRow) -> str:
    """Return a short warning if a reachable cluster is missing something that most networks need."""
    if row.state != "reachable":
        return ""
    if row.missing_rights:
        return "! missing RBAC"
    return f"! {_PROBLEM_LABELS[row.problems[0].code][0]}" if row.problems else ""


def _list_context_facts(row: SurveyRow) -> dict[str, str]:
    unknown = "?" if row.complete and row.state == "reachable" else ""
    return {
        "Version": re.split(r"[-+]", row.version, maxsplit=1)[0],
        "Provider": "simulated" if row.simulated else {"plain": "other"}.get(row.provider or "", row.provider or ""),
        "Nodes": "" if row.nodes is None else f"{row.ready_nodes}/{row.nodes}",
        "Storage": row.storage_class or ("none" if row.storage_classes is not None else ""),
        "Balancer": {True: "yes", False: "no", None: unknown}[row.load_balancer],
        "RBAC": _format_permissions(row),
        "Installed": _format_installed(row),
    }


def column_widths(room: int, rows: Iterable[SurveyRow] = ()) -> dict[str, int]:
    """Return the columns that fit in `room` cells and their widths. Any spare width goes to the context names."""
    texts = [{**_list_context_facts(row), "Context": row.context, "State": _format_state(row)} for row in rows]
    widths = _measure_narrow_columns(texts) if texts else dict(_COLUMNS)
    for name in _OPTIONAL_COLUMNS:
        if sum(widths.values()) + 2 * len(widths) > room:
            widths.pop(name, None)
    spare_width = max(0, room - sum(widths.values()) - 2 * len(widths))
    longest = max((len(row["Context"]) for row in texts), default=64)
    context = min(64, max(longest, 7), widths["Context"] + spare_width)
    if "Installed" in widths:
        widths["Installed"] += spare_width - max(0, context - widths["Context"])
    return widths | {"Context": context}


def _measure_narrow_columns(texts: Sequence[Mapping[str, str]]) -> dict[str, int]:
    """Return column widths that are no larger than each column's title and contents require."""
    widths = {
        name: min(width, max(len(name), *(len(row.get(name, "")) for row in texts))) for name, width in _COLUMNS.items()
    }
    if not any(row["Installed"] for row in texts):
        del widths["Installed"]
    return widths


def shortened(context: str, room: int) -> str:
    """Shorten a long context name, such as an EKS ARN, by replacing its middle with an ellipsis."""
    if len(context) <= room:
        return context
    start = room // 3
    return f"{context[:start]}…{context[start + 1 - room :]}"


def _truncate(text: str, room: int) -> str:
    if len(text) <= room:
        return text
    return f"{text[: room - 1]}…" if room else ""


def _format_permissions(row: SurveyRow) -> str:
    if row.missing_rights is None:
        return ""
    return f"{len(row.missing_rights)} missing" if row.missing_rights else "all"


def _format_installed(row: SurveyRow) -> str:
    parts: list[str] = [name_gateway(gateway.kind) for gateway in row.gateways or ()]
    if row.external_dns:
        parts.append("external-dns")
    parts += [f"network {name}" for name in row.networks]
    if row.same_as:
        parts.append(f"= {row.same_as[0]}")
    return ", ".join(dict.fromkeys(parts))


def context_details(row: SurveyRow, *, low: bool) -> FactList:
    """Return the details shown below the table for a context.

    With `low` (a short terminal), show only the essentials.
    """
    lines = _list_concerns(row)
    if not low:
        lines = [("Server", row.server or "none"), *lines, *_list_contents(row)]
    elif not lines:
        lines = _list_contents(row)[:1]
    return FactList([(label.ljust(26), text) for label, text in lines])


def _list_concerns(row: SurveyRow) -> list[tuple[str, str]]:
    if row.state == "dead":
        return [("Cause", row.cause), ("Fix", row.remedy)]
    if row.state == "login":
        return [("Log in", f"{row.cause}: press L")]
    concerns = {
        "State": "will be created on this machine during deployment" if row.is_planned else "",
        "Load balancer": "" if row.load_balancer else row.load_balancer_why,
        **{_PROBLEM_LABELS[problem.code][1]: problem.cause for problem in row.problems},
        "Missing permissions": "; ".join(row.missing_rights or ()),
        "Could not read": "; ".join(row.unread),
        "Same cluster as": few(row.same_as, 1),
        "TLS": "the kubeconfig disables certificate verification" if row.insecure else "",
    }
    return [(label, text) for label, text in concerns.items() if text]


def _list_contents(row: SurveyRow) -> list[tuple[str, str]]:
    lines = []
    if row.cpu is not None and row.memory is not None:
        lines.append(("Kubernetes", f"{row.version}, {row.cpu:g} cores, {row.memory / 2**30:.0f} GiB"))
    for gateway in row.gateways or ():
        address = f" at {gateway.address}" if gateway.address else ""
        lines.append(("Gateway", f"{name_gateway(gateway.kind)} {gateway.namespace}/{gateway.service}{address}"))
    if row.external_dns:
        lines.append(("DNS", "external-dns is installed"))
    if row.networks:
        lines.append(("Networks", ", ".join(row.networks)))
    return lines
