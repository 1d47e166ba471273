"""Recognize why admission control rejected a pod, and suggest the preset fields that fix it.

The diagnosis finds these messages in events. A deployment gets the same messages from a dry run before it changes
anything.
"""

from __future__ import annotations

import json
import re
import tomllib
from functools import cache
from pathlib import Path
from typing import NamedTuple

from bevel_tui.diagnosis.knowledge.advice import NO_REMEDY, UNKNOWN_EVENT
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.messages.kubernetes_messages import extract_core_message
from bevel_tui.records.commands import ShellCommand, kubectl
from bevel_tui.records.remedy import Explanation, Remedy, make_remedy
from bevel_tui.text.quantities import number
from bevel_tui.text.shell import quoted


class AdmissionRefusal(NamedTuple):
    """One kind of rejection by an admission plugin.

    `words` matches the message, `code` is the finding's code, `why` is a template for the reason, and `arguments` is a
    template for the kubectl arguments.
    """

    words: re.Pattern[str]
    code: str
    why: str
    arguments: str


@cache
def _read_refusals() -> tuple[AdmissionRefusal, ...]:
    entries = tomllib.loads(Path(__file__).with_suffix(".toml").read_text(encoding="utf-8"))["refusal"]
    return tuple(AdmissionRefusal(re.compile(entry.pop("words")), **entry) for entry in entries)


#: messages from a policy that could not be evaluated, which reveal nothing about the pod
_BROKEN_POLICY = LazyRegex(
    r"(?i)(?:failed|unable) to (?!verify)|.*\bdial tcp |error \w+ing |compilation error|expression .* resulted in error|internal error"
)

#: violations that the baseline level also rejects [pod-security-admission/policy]
_BEYOND_BASELINE = LazyRegex(
    r'"baseline:|hostPath|host namespaces|hostPort|hostProcess|privileged \(|procMount|forbidden (?:sysctls|AppArmor)|seLinuxOptions'
    r'|"Unconfined"|must not include (?:"\w+", )*"(?!(?:AUDIT_WRITE|CHOWN|DAC_OVERRIDE|FOWNER|FSETID|KILL|MKNOD|NET_BIND_SERVICE'
    r'|SETFCAP|SETGID|SETPCAP|SETUID|SYS_CHROOT)")'
)

#: containers that service meshes and other injectors add to a pod
_INJECTED = LazyRegex(
    r"\b(?:istio-(?:proxy|init|validation)|linkerd-(?:proxy|init)|kuma-(?:sidecar|init)|consul-dataplane|daprd|vault-agent(?:-init)?)(?![\w-])"
)

_HARDEN = "Set `defaults: 2026` in the preset to give Fabric and Besu pods a restricted security context."
_NO_HOST_PATH = (
    "A Fabric peer does not need a hostPath volume if its chaincodes are `external` and its organization is closed."
)
#: keywords in a policy's name or message, each with advice on the relevant preset field
_FIELDS = (
    (r"(?i)latest|\btags?\b|digest", "Replace the images with `pods.images` in the preset."),
    (
        r"(?i)registr|\brepos?\b|repositor",
        "Set `pods.mirror` in the preset. `bevel-tui images` lists the images to copy.",
    ),
    (r"(?i)pull.?secret", "Set `pods.pull_secret` in the preset."),
    (r"(?i)\blabels?\b", "Set `pods.labels` in the preset."),
    (r"(?i)\bannotations?\b", "Set `pods.annotations` in the preset."),
    (r"(?i)\b(?:limits?|requests|memory|cpu)\b", "Set `pods.resources` or `pods.size` in the preset."),
    (r"(?i)priority.?class", "Set `pods.priority_class` in the preset."),
    (
        r"(?i)node.?selector|toleration|affinity",
        "Set `pods.node_selector`, `pods.tolerations` or `pods.affinity` in the preset.",
    ),
    (r"(?i)storage.?class", "Set `clusters[].storage.class` in the preset."),
    (r"(?i)run.?as|non.?root|privilege|capabilit|seccomp", _HARDEN),
)
#: remedy by code
_ADVICE = {
    "QUOTA": "Raise the ResourceQuota in namespace {ns}, or remove objects that you do not need. "
    "To request less, set `pods.size`, `pods.resources` or `pods.volume` in the preset.",
    "LIMIT": "Set `pods.resources` in the preset (`pods.roles.job.resources` for Jobs), or change the LimitRange in namespace {ns}.",
    "POD-SCC": "Allow the ServiceAccount to use the {constraint} constraint. Kubernetes then creates the pods. {hint}",
}


def find_refusal(message: str) -> AdmissionRefusal | None:
    """Return the kind of rejection in an API server message, or None if it is not recognized."""
    return next((refusal for refusal in _read_refusals() if refusal.words.search(message)), None)


def explain_refusal(refusal: AdmissionRefusal, message: str, namespace: str, account: str = "default") -> Explanation:
    """Explain a message that `refusal` matches. `account` is the pod's ServiceAccount.

    In the result, the cause is a clause.
    """
    match = refusal.words.search(message)
    parts = {
        "ns": namespace,
        "account": account,
        "core": extract_core_message(message),
        "words": "no reason was given",
        "level": find_least_level(message),
        "constraint": _find_least_constraint(message),
        "hint": _NO_HOST_PATH if "hostPath" in message else _HARDEN,
    }
    parts |= {key: extract_core_message(value) for key, value in (match.groupdict() if match else {}).items() if value}
    raised = _build_quota_patch(message) if refusal.code == "QUOTA" else ""
    remedy = _choose_remedy(refusal.code, parts, match[0] if match else "")
    injected = _INJECTED.search(parts["words"])
    if injected:
        injector_advice = (
            f"Container {injected[0]} is injected, so the preset cannot change it. Ask the injector's owner to make it "
            f"comply, or disable injection for namespace {namespace}."
        )
        remedy = f"{injector_advice} {remedy}" if refusal.code == "POD-SECURITY" else injector_advice
    command = kubectl(namespace, raised or refusal.arguments.format(**parts))
    return Explanation(refusal.why.format(**parts), make_remedy(remedy, command), refusal.code)


def find_least_level(message: str) -> str:
    """Return the strictest Pod Security level that would admit a pod that was rejected with this message."""
    return "privileged" if _BEYOND_BASELINE.search(message) else "baseline"


def _find_least_constraint(message: str) -> str:
    """Return the strictest OpenShift security context constraint that allows everything that the message lists."""
    if re.search(r"Privileged containers|Host (?:network|ports|PID|IPC)|capability may not be added", message):
        return "privileged"
    return "hostmount-anyuid" if "hostPath" in message else "anyuid"


def _choose_remedy(code: str, parts: dict[str, str], reason: str) -> str | Remedy:
    namespace = parts["ns"]
    if "scopes" in parts:
        return (
            "Use a different PriorityClass (`pods.priority_class` in the preset), or create a ResourceQuota for these scopes "
            f"in namespace {namespace}."
        )
    if "priority" in parts:
        return "Create the PriorityClass, or fix `pods.priority_class` in the preset."
    if code == "POD-SECURITY":
        label = f"The strictest level that admits the pods is {parts['level']}. Label the namespace with pod-security.kubernetes.io/enforce={parts['level']}."
        return f"{label} {parts['hint']}"
    if code == "WH-DENIED":
        return _advise_on_denial(parts, reason)
    return _ADVICE[code].format(**parts) if code in _ADVICE else UNKNOWN_EVENT


def _advise_on_denial(parts: dict[str, str], reason: str) -> str | Remedy:
    if _BROKEN_POLICY.match(parts["words"]):
        return NO_REMEDY + " The policy or webhook itself is failing, so check its configuration and its log."
    rule = f"policy {parts['policy']}" if "policy" in parts else f"webhook {parts['webhook']}"
    about = reason.removeprefix("blocked due to the following policies").rpartition("denied the request")[2]
    fields = [advice for words, advice in _FIELDS if re.search(words, about)]
    change = " ".join(fields) or "Adjust them under `pods` in the preset, or else with `pods.roles.ROLE.values`."
    return f"The pods must comply with {rule}. {change} Alternatively, ask the rule's owner to exempt namespace {parts['ns']}."


#: plugin/pkg/admission/resourcequota: "exceeded quota: Q, requested: pods=1, used: pods=4, limited: pods=4"
_EXCEEDED = LazyRegex(r"exceeded quota: (?P<quota>[^,]+), requested: (?P<requested>.+), used: (?P<used>.+), limited: ")


#: minimum pod quota to suggest, because the message does not count the pods queued behind the rejected one
_MIN_POD_QUOTA = 20


def _build_quota_patch(message: str) -> str:
    """Return the kubectl arguments that raise a quota to twice the required amount, or "" if the message has no
    amounts.
    """
    match = _EXCEEDED.search(message)
    if match is None:
        return ""
    requested = _parse_amounts(match["requested"])
    used = _parse_amounts(match["used"])
    if None in (*requested.values(), *used.values()):
        return ""
    hard = {
        key: format_quantity(max(2 * ((value or 0) + (used.get(key) or 0)), _MIN_POD_QUOTA if key == "pods" else 0))
        for key, value in requested.items()
    }
    return f"patch resourcequota {match['quota']} -p '{json.dumps({'spec': {'hard': hard}}, separators=(',', ':'))}'"


def _parse_amounts(text: str) -> dict[str, float | None]:
    pairs = (pair.partition("=") for pair in text.split(","))
    return {resource: number(amount) for resource, _, amount in pairs}


def format_quantity(number: float) -> str:
    """Format a Kubernetes quantity, in thousandths if it is not an integer."""
    return str(int(number)) if number == int(number) else f"{number * 1000:.0f}m"


#: plugin/pkg/admission/resourcequota: "failed quota: Q: must specify limits.cpu for: a,b; requests.cpu for: a,b"
_UNSPECIFIED = LazyRegex(
    r"(?:failed quota: (?P<quota>[\w.-]+): )?must specify (?P<needed>[\w.]+(?:,[\w.]+)*)(?P<more>.*)"
)
_RESOURCE = LazyRegex(r"\b(?P<part>requests|limits)\.(?P<resource>[\w.-]+)")
#: default (request, limit) for containers that set none, sized for the scripts and sidecars of ledger nodes
_DEFAULTS = {"cpu": ("100m", "1"), "memory": ("256Mi", "2Gi"), "ephemeral-storage": ("256Mi", "4Gi")}


def advise_limit_range(message: str, namespace: str | None) -> Remedy | None:
    """Suggest a LimitRange with defaults if containers do not specify the resources that a quota requires."""
    match = _UNSPECIFIED.search(message)
    resources = {each["resource"] for each in _RESOURCE.finditer(match[0])} if match else set()
    if match is None or not resources or not resources <= _DEFAULTS.keys():
        return None
    requests = {resource: _DEFAULTS[resource][0] for resource in sorted(resources)}
    limits = {resource: _DEFAULTS[resource][1] for resource in sorted(resources)}
    container = {"type": "Container", "defaultRequest": requests, "default": limits}
    limit_range = {"apiVersion": "v1", "kind": "LimitRange", "metadata": {"name": "container-defaults"}}
    document = json.dumps({**limit_range, "spec": {"limits": [container]}}, separators=(",", ":"))
    quota = f"ResourceQuota {match['quota']}" if match["quota"] else "A ResourceQuota in the namespace"
    required = ", ".join(sorted({each[0] for each in _RESOURCE.finditer(match[0])}))
    return Remedy(
        f"{quota} requires {required} for every container. Create a LimitRange with defaults, which also covers init containers "
        "and sidecars, for which charts often set no values. Kubernetes then creates the pods automatically. For Fabric and Besu, "
        "`pods.size` in the preset sets CPU and memory on all containers.",
        ShellCommand("echo", (quoted(document),), pipe=kubectl(namespace, "create -f -")),
    )
