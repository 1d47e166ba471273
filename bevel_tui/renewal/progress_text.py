"""Describe the progress of a certificate renewal, for the command and the screens."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from bevel_tui.diagnosis.certificate_list import format_day
from bevel_tui.network.ledger.stop_rule import list_pauses, list_stoppable_nodes, make_sentence
from bevel_tui.plan.build import build
from bevel_tui.platforms.registry import platform
from bevel_tui.records.commands import bevel_tui_command
from bevel_tui.records.renewal import Renewal
from bevel_tui.records.steps import HandoffStep
from bevel_tui.text.display.state_labels import Line

if TYPE_CHECKING:
    from bevel_tui.network.model import Network

_SENTENCES = {
    "due": ("due", "", "its certificates expire on {day}"),
    "left": ("not renewed", "yellow", "its certificate expires on {day}"),
    "enrolled": ("enrolled", "", "its Secrets contain new certificates; the node is restarting"),
    "published": ("published", "", "the CA is restarting, and the channels now contain its new certificate"),
    "restarted": ("restarted", "", "it reads certificates only at startup"),
    "renewed": ("renewed", "green", "its certificates expire on {day}"),
    "restored": ("restored", "bold red", "its old certificates were restored"),
}
_ROLES = {"ca": "CA", "tls": "Secret"}
#: replacements for "enrolled", for certificates that are not enrolled with a CA
_ISSUED = {
    "ca": ("issued", "", "its Secret has a new certificate, valid until {day}"),
    "tls": ("issued", "", "it contains a new certificate, valid until {day}"),
}


def list_renewal_pauses(network: Network, due: Sequence[Renewal]) -> tuple[str, ...]:
    """Return a sentence for each service that will be interrupted when the renewal restarts one of its nodes."""
    names = {(renewal.organization, renewal.name) for renewal in due}
    restarting = [node.id for node in list_stoppable_nodes(network) if (node.organization, node.release) in names]
    return tuple(effect.reason for effect in list_pauses(network, restarting))


def describe_renewal(renewal: Renewal) -> Line:
    """Return a line that shows an identity's renewal state, its location and an explanation of the state."""
    if not renewal.ends:
        return ("not checked ", "yellow"), (f"{renewal.cluster}, {renewal.organization}: {renewal.text}", "")
    is_issued = renewal.state == "enrolled" and renewal.role in _ISSUED
    state, style, explanation = _ISSUED[renewal.role] if is_issued else _SENTENCES[renewal.state]
    place = f"{renewal.cluster}, {renewal.organization}: {_ROLES.get(renewal.role, renewal.role)} {renewal.name}"
    text = f"{place}  {explanation.format(day=format_day(renewal.ends))}"
    return (f"{state:<12}", style), (f"{text}: {renewal.text}" if renewal.text else text, "")


def list_next_steps(network: Network, renewed: Sequence[Renewal]) -> list[str]:
    """Return the follow-up tasks after renewing these identities, with one sentence per task."""
    has_new_authority = any(renewal.role == "ca" for renewal in renewed)
    sentences = []
    command = bevel_tui_command(network.name).spell()
    is_shared = bool(_list_shared_secrets(network) & {renewal.name for renewal in renewed if renewal.role == "tls"})
    if has_new_authority:
        sentences.append(f"Next, update the releases that contain the old CA certificate: {command}")
    if network.has_exchange:
        if is_shared and not has_new_authority:
            sentences.append(f"Next, publish the new certificates to the other operators: {command}")
    elif has_new_authority and not all(organization.managed for organization in network.organizations):
        sentences.append("Next, send the new CA certificate to the other operators: bevel-tui handoff export --help")
    elif is_shared:
        sentences.append("Next, send the new certificates to the other operators: bevel-tui handoff export --help")
    owners = {renewal.organization for renewal in renewed if renewal.role == "ca"}
    effects = platform(network.platform.type).list_partner_effects(network, "renew")
    return sentences + [make_sentence(effect.reason) for effect in effects if effect.subject in owners]


def _list_shared_secrets(network: Network) -> set[str]:
    handoffs = (step for step in build(network).steps if isinstance(step, HandoffStep))
    return {step.source.name for step in handoffs if step.crossing == "export"}
