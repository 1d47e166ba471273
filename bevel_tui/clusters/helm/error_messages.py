"""Classify Helm's error messages. Both drivers need this, because Helm reports errors only as text.

The patterns cover Helm 3.14 to 4.3 (pkg/action, pkg/engine, pkg/kube), and are checked by the drivers' contract tests.
"""

from __future__ import annotations

import re

from bevel_tui.clusters.helm.driver import Reason
from bevel_tui.clusters.kube.api_errors import NO_RESPONSE, TRANSIENT_TEXT

#: the first match is used; the order matters because some messages quote others
_TEXTS: tuple[tuple[Reason, str], ...] = (
    # Template and values errors come first, because they quote arbitrary text from the chart.
    ("render", r"execution error at \("),
    ("render", r"template: \S+:\d+|\S+/templates/\S+:\d+(?::\d+)?:? executing "),
    ("render", r"parse error at \("),
    ("render", r"yaml parse error on"),
    ("render", r"error converting yaml to json"),
    ("render", r"values don't meet the specifications of the schema"),
    ("render", r"chart\.yaml file is missing|validation: chart\.|in charts/ directory|missing dependenc"),
    ("render", r"chart requires kubeversion"),
    ("render", r"cannot load values|failed to parse .*values"),
    ("api", r"denied the request"),
    # The API server or one of its backends did not respond. This is not a hook failure, even if it prevented Helm from
    # starting or watching a hook.
    ("silent", TRANSIENT_TEXT),
    # "context deadline" indicates a hook timeout, unless the deadline is the HTTP client's own.
    ("silent", rf"{NO_RESPONSE}(?!.*context deadline(?!.*client\.timeout))"),
    ("silent", r"decode an event from the watch stream|http2: client connection lost|watch closed before"),
    # Helm 4 lost its connection while watching a hook.
    ("silent", r"not ready\. status: unknown"),
    # Another tool, such as kubectl or a cloud provider's CLI, is writing the kubeconfig or has removed it.
    ("silent", r"error loading config file|(?:unreachable|get waiter|release manifest): stat \S+: no such file"),
    # Another operation on the release is in progress.
    ("pending", r"another operation \(install/upgrade/rollback\) is in progress"),
    ("pending", r"cannot re-?use a name that is still in use"),
    ("pending", r"release: already exists"),
    ("pending", r"secrets \"sh\.helm\.release\.v1\.\S+\" already exists"),
    # A hook failed. The rest of the message describes the state of the hook's objects.
    ("hook", r"(?:failed )?(?:pre|post)-(?:install|upgrade|rollback|delete)(?: hooks?)? ?(?:failed|:)"),
    ("hook", r"failed (?:pre|post)-(?:install|upgrade|rollback|delete)"),
    # The object has a different owner.
    ("conflict", r"apply failed with \d+ conflict"),
    ("conflict", r"invalid ownership metadata|cannot be imported into the current release"),
    ("conflict", r"field is immutable"),
    ("conflict", r"\" already exists"),
    # The cluster is unreachable or rejected the request.
    ("api", r"cluster unreachable|connection refused|no such host|dial tcp|i/o timeout|tls handshake timeout"),
    ("api", r"is forbidden|unauthorized|must be logged in|x509:"),
    ("api", r"context \"[^\"]*\" does not exist|context was not found|invalid configuration"),
    ("api", r"ensure crds are installed first|no matches for kind"),
    ("api", r"namespaces \"[^\"]*\" not found|the server (?:could not find|has asked)"),
    ("api", r"is invalid:|admission webhook|exceeded quota|error validating"),
)
_PATTERNS = tuple((reason, re.compile(pattern, re.IGNORECASE)) for reason, pattern in _TEXTS)

_SPACE = re.compile(r"\s+")
_PREFIX = re.compile(r"^(?:Error: )+", re.IGNORECASE)
#: a structured log line from Helm 4 (slog's text handler)
_SLOG = re.compile(r"(?:^|\s)level=(?P<level>[A-Z]+)(?:[+-]\d+)? msg=(?P<msg>\"(?:[^\"\\]|\\.)*\"|\S+)(?P<rest>.*)$")
#: a log line from client-go (klog), which passes on the API server's warnings
_KLOG = re.compile(r"^(?P<level>[IWEF])\d{4} [0-9:.]+\s+\d+ \S+\] (?P<msg>.*)$")
#: the start of a warning, including the timestamp or source location that Go may put in front
_WARNING = re.compile(r"^(?:[\d/]+ [\d:]+ )?(?:\S+\.go:\d+: )?warning: ?", re.IGNORECASE)
#: warnings that are unrelated to the release
_NOISE = ("Kubernetes configuration file is group-readable", "Kubernetes configuration file is world-readable")


def classify_helm_error(error: str) -> Reason:
    """Classify a Helm error message."""
    return next((reason for reason, pattern in _PATTERNS if pattern.search(error)), "other")


def one_line(text: str) -> str:
    """Collapse a message onto one line and strip any leading "Error:"."""
    return _PREFIX.sub("", _SPACE.sub(" ", text).strip())


def split_stderr(text: str) -> tuple[str, tuple[str, ...]]:
    """Split Helm's stderr into the error message ("" if there is none) and the warnings, each on a single line."""
    error: list[str] = []
    warnings: list[str] = []
    for line in text.splitlines():
        match = _SLOG.search(line)
        if match:
            # Helm 4 logs some of its own warnings at level INFO.
            message = _extract_slog_message(match)
            if match["level"] in {"WARN", "ERROR"} or _WARNING.match(message):
                warnings.append(message)
        elif match := _KLOG.match(line):
            if match["level"] in "WEF":
                warnings.append(match["msg"].strip())
        elif _WARNING.match(line):
            warnings.append(line)
        elif error or line.startswith("Error:"):
            # the error message continues to the end of the output
            error.append(line)
        else:
            warnings.append(line.strip())
    return one_line(" ".join(error)), _clean_warnings(warnings)


def _clean_warnings(lines: list[str]) -> tuple[str, ...]:
    texts = [one_line(_WARNING.sub("", line)) for line in lines]
    return tuple(dict.fromkeys(text for text in texts if text and not text.startswith(_NOISE)))


def _extract_slog_message(match: re.Match[str]) -> str:
    text = match["msg"]
    if text.startswith('"'):
        text = text[1:-1].replace('\\"', '"').replace("\\n", " ").replace("\\\\", "\\")
    return f"{text}{match['rest']}".strip()
