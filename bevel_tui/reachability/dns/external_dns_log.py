"""Extract the current error from the external-dns log.

The controller stays ready even if its provider rejects every request, so only the log shows why a record is missing.
The log is in logrus format, as text or JSON (controller/controller.go, 0.21).
"""

from __future__ import annotations

import json
import re
from collections.abc import Sequence

from bevel_tui.masking.redaction import Redaction

#: the maximum length of an error, because cloud providers' errors can include an entire response
_LENGTH = 400
_LEVEL = re.compile(r'\blevel(?:=|":")(\w+)')
_MESSAGE = re.compile(r'\bmsg(?:=|":)("(?:[^"\\]|\\.)*"|\S+)')
#: the messages that end a successful sync
_SUCCESS = ("All records are already up to date", "Reconciliation succeeded")
#: The text that the controller wraps around the provider's error. The counter and the request ID would make the error
#: look new on every sync.
_FRAME = re.compile(r"^Failed to do run once: |soft error\n| \(consecutive soft errors: \d+\)$|RequestID: [\w-]*, ")
#: the last message of a failed AWS sync; the cause is in the preceding lines [provider/aws/aws.go]
_SUMMARY = "failed to submit all changes"

#: lowercase substring of an error -> its remedy [provider/rfc2136/rfc2136.go; miekg/dns; Route 53]
_REMEDIES = {
    ":0: ": "Add --rfc2136-port=53 to the external-dns arguments. The default port is 0.",
    "bad authentication": (
        "The name server rejects the TSIG key. Compare the Secret, --rfc2136-tsig-keyname and "
        "--rfc2136-tsig-secret-alg with the server's key."
    ),
    "illegal base64": "The Secret must contain only the TSIG key, in base64 as in the name server's configuration.",
    "bad return code: refused": "Allow the TSIG key to update the zone (BIND: update-policy or allow-update).",
    "bad xfr rcode": "Allow the TSIG key to transfer the zone (BIND: allow-transfer).",
    "but it already exists": (
        "Route 53 has an older record that external-dns cannot replace, such as an alias. If the record belongs to "
        "this network, delete it. external-dns then creates the new one."
    ),
    "dial tcp": "Check that the external-dns arguments have the right DNS provider address, and that pods can connect to it.",
}


def find_error(lines: Sequence[str]) -> str:
    """Return the log's last error as a single line, with secrets masked.

    Return "" if there is no error, or if a later sync succeeded.
    """
    error = ""
    for line in reversed(lines):
        level = _LEVEL.search(line)
        message = _MESSAGE.search(line)
        if level is None or message is None:
            continue
        text = _unquote(message[1])
        if level[1] in ("error", "fatal"):
            error = Redaction().text("log", " ".join(_FRAME.sub("", text).split()))[:_LENGTH]
            if not error.startswith(_SUMMARY):
                break
        elif text.startswith(_SUCCESS):
            break
    return error


def advise(error: str) -> str:
    """Return the remedy for an external-dns error."""
    remedies = (remedy for part, remedy in _REMEDIES.items() if part in error.lower())
    return next(remedies, "Fix the external-dns credentials or arguments, as indicated by the error.")


def _unquote(text: str) -> str:
    try:
        return str(json.loads(text))
    except ValueError:  # a single word, or a Go escape sequence that is not valid JSON
        return text.strip('"')
