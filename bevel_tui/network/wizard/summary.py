"""Summarize each step's answers in one line, for the review screen and for `setup --plain`."""

from __future__ import annotations

from bevel_tui.network.wizard import questions
from bevel_tui.network.wizard.answers import SWITCH, Draft
from bevel_tui.network.wizard.choices import describe_test_status, name_gateway
from bevel_tui.network.wizard.fields import field
from bevel_tui.network.wizard.permanent_questions import list_permanent_questions
from bevel_tui.network.wizard.proposals import new_settings
from bevel_tui.platforms.common.versions.tested_versions import TESTED_VERSIONS
from bevel_tui.platforms.common.versions.version_facts import find_advisories, read_current
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.preset_problem import YamlPath

_ACCESS = {"everyone": "open to everyone", "token": "clients need a token", "no-rpc": "no JSON-RPC from outside"}
_DNS = {
    "manual": "you create the DNS records",
    "external-dns": "external-dns creates the DNS records",
    "rfc2136": "bevel-tui creates the DNS records",
    "skip": "DNS wait skipped",
}


def summarize_section(draft: Draft, section: str) -> str:
    """Summarize the answers in the given section. The review section has an empty summary."""
    match section:
        case "clusters" | "organizations":
            return ", ".join(draft.list_names(section)) or "none"
        case "platform":
            return describe_ledger(draft)
        case "gateway":
            name = name_gateway(draft.gateway, draft.get(("gateway", "edition")))
            return name if draft.gateway == "none" else f"{name}, {_describe_access(draft)}"
        case "services":
            text = ", ".join(_list_options(draft))
            return text if text.startswith(("external-dns", "bevel-tui")) else text[:1].upper() + text[1:]
    return ""


def describe_ledger(draft: Draft, version: str = "") -> str:
    """Return the ledger's name, version and main choices. `version` overrides the draft's version."""
    record = PLATFORMS[draft.platform]
    parts = [f"{record.title} {version or draft.get(('platform', 'version')) or ''}".strip()]
    for group in questions.platform(draft):
        parts += [setting.name_choice(draft.show(setting)) for setting in group.fields if setting.question]
    return ", ".join(parts)


def list_permanent_choices(draft: Draft) -> dict[YamlPath, str]:
    """Return a phrase for each of the main answers that cannot be changed without creating a new ledger."""
    phrases = {question.field.path: question.phrase for question in list_permanent_questions(draft)}
    return {path: phrase for path, phrase in phrases.items() if phrase}


def describe_version_status(draft: Draft) -> tuple[str, str]:
    """Return a status and a message about whether the chosen version has advisories or has been tested.

    The version that the wizard itself proposes gets no warning for being untested.
    """
    path = ("platform", "version")
    version = str(draft.get(path) or field(path, draft.platform).default or "")
    if find_advisories(draft.platform, version):
        return "warning", f"Security advisories; fixed in {read_current(draft.platform)}"
    is_tried, sentence = describe_test_status(draft.platform, version)
    if not is_tried and draft.platform in TESTED_VERSIONS and version == new_settings(draft).get("version"):
        tested = TESTED_VERSIONS[draft.platform][-1]
        if find_advisories(draft.platform, tested):
            return "info", f"Adds security fixes to the tested {tested}"
        return "info", f"Recommended. Last tested with {tested}"
    return "ok" if is_tried else "warning", sentence


def _describe_access(draft: Draft) -> str:
    if draft.reach == "everyone" and PLATFORMS[draft.platform].can_restrict_rpc:
        return "anyone can read and send transactions"
    ranges = ", ".join(map(str, draft.find_answer(("exposure", "source_ranges")) or ()))
    return _ACCESS.get(draft.reach, f"open only to {ranges}")


def _list_options(draft: Draft) -> list[str]:
    options = []
    if draft.has_address_names:
        options.append("hostnames from the gateway's address")
    elif draft.gateway != "none" and not draft.by_address:
        mode = str(draft.get(("dns", "mode")) or "manual")
        rows = map(draft.facts, range(len(draft.clusters)))
        is_automatic = mode == "manual" and all(row and (row.simulated or row.is_planned) for row in rows)
        options.append("automatic DNS in this trial" if is_automatic else _DNS.get(mode, f"DNS by {mode}"))
    size = draft.get(("pods", "size"))
    if size:
        options.append(f"{size} size")
    options.append("keys also in Vault" if draft.get((SWITCH, "keys")) == "vault" else "keys in Secrets")
    if draft.get((SWITCH, "images")) == "private":
        options.append("a private registry")
    if draft.get((SWITCH, "monitoring")) != "none":
        options.append("Prometheus")
    return options
