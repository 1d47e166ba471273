"""Classification of Helm's error messages. All drivers share it, because Helm reports errors as text only.

The texts are those of Helm 3.14 to 4.3 (pkg/action, pkg/engine, pkg/kube). The drivers' contract tests check them.
"""

from __future__ import annotations

import re

from bevel_tui.clusters.helm.driver import Reason
from bevel_tui.clusters.kube.api_errors import NO_RESPONSE, TRANSIENT_TEXT

#: the first match is used; the order matters because some messages quote others
_TEXTS: tuple[tuple[Reason, str], ...] = (
    # template engine and values: these messages quote text of the chart's author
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
    # The API server or a part behind it did not respond. If that keeps a hook from starting or being watched, the hook
    # has not failed.
    ("silent", TRANSIENT_TEXT),
    # The deadline of a context is the timeout of a hook, unless it is the HTTP client's own.
    ("silent", rf"{NO_RESPONSE}(?!.*context deadline(?!.*client\.timeout))"),
    ("silent", r"decode an event from the watch stream|http2: client connection lost|watch closed before"),
    # Helm 4 lost the connection that watched a hook
    ("silent", r"not ready\. status: unknown"),
    # Another program (kubectl, a cloud provider's tool) is writing the kubeconfig, or has removed it.
    ("silent", r"error loading config file|(?:unreachable|get waiter|release manifest): stat \S+: no such file"),
    # another operation holds the release
    ("pending", r"another operation \(install/upgrade/rollback\) is in progress"),
    ("pending", r"cannot re-?use a name that is still in use"),
    ("pending", r"release: already exists"),
    ("pending", r"secrets \"sh\.helm\.release\.v1\.\S+\" already exists"),
    # hooks: the message continues with the state of the hook's objects
    ("hook", r"(?:failed )?(?:pre|post)-(?:install|upgrade|rollback|delete)(?: hooks?)? ?(?:failed|:)"),
    ("hook", r"failed (?:pre|post)-(?:install|upgrade|rollback|delete)"),
    # another owner has the object
    ("conflict", r"apply failed with \d+ conflict"),
    ("conflict", r"invalid ownership metadata|cannot be imported into the current release"),
    ("conflict", r"field is immutable"),
    ("conflict", r"\" already exists"),
    # the cluster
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
#: a structured log line of Helm 4 (slog's text handler)
_SLOG = re.compile(r"(?:^|\s)level=(?P<level>[A-Z]+)(?:[+-]\d+)? msg=(?P<msg>\"(?:[^\"\\]|\\.)*\"|\S+)(?P<rest>.*)$")
#: a log line of client-go (klog), which reports warnings of the API server
_KLOG = re.compile(r"^(?P<level>[IWEF])\d{4} [0-9:.]+\s+\d+ \S+\] (?P<msg>.*)$")
#: start of a warning, after the time or the file and line that Go may write first
_WARNING = re.compile(r"^(?:[\d/]+ [\d:]+ )?(?:\S+\.go:\d+: )?warning: ?", re.IGNORECASE)
#: messages that do not concern the release
_NOISE = ("Kubernetes configuration file is group-readable", "Kubernetes configuration file is world-readable")


def reason_of(error: str) -> Reason:
    """Return the reason that an error message of Helm belongs to."""
    return next((reason for reason, pattern in _PATTERNS if pattern.search(error)), "other")


def one_line(text: str) -> str:
    """Return a message in one line, without "Error:" at its start."""
    return _PREFIX.sub("", _SPACE.sub(" ", text).strip())


def split_stderr(text: str) -> tuple[str, tuple[str, ...]]:
    """Split Helm's stderr into (error message in one line or "", warnings in one line each)."""
    error: list[str] = []
    warnings: list[str] = []
    for line in text.splitlines():
        match = _SLOG.search(line)
        if match:
            # Helm 4 logs some of its own warnings at level INFO.
            message = _error_message(match)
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


def _error_message(match: re.Match[str]) -> str:
    text = match["msg"]
    if text.startswith('"'):
        text = text[1:-1].replace('\\"', '"').replace("\\n", " ").replace("\\\\", "\\")
    return f"{text}{match['rest']}".strip()
