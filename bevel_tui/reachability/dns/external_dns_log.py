"""The current error in the log of external-dns.

The controller stays ready while its provider refuses every request, so only the log says why a record is missing. The lines
are those of logrus, as text or JSON (controller/controller.go, 0.21).
"""

from __future__ import annotations

import json
import re
from collections.abc import Sequence

from bevel_tui.records.masking.redaction import Redaction

#: maximum length of an error; those of cloud providers can contain a whole response
_LENGTH = 400
_LEVEL = re.compile(r'\blevel(?:=|":")(\w+)')
_MESSAGE = re.compile(r'\bmsg(?:=|":)("(?:[^"\\]|\\.)*"|\S+)')
#: messages at the end of a round without an error
_SUCCESS = ("All records are already up to date", "Reconciliation succeeded")
#: the controller's words around the provider's error; counter and request id would make each round's error a new one
_FRAME = re.compile(r"^Failed to do run once: |soft error\n| \(consecutive soft errors: \d+\)$|RequestID: [\w-]*, ")
#: ends a round of the AWS provider, whose earlier lines have the cause [provider/aws/aws.go]
_SUMMARY = "failed to submit all changes"

#: a part of an error, in lower case -> its remedy [provider/rfc2136/rfc2136.go; miekg/dns; Route 53]
_REMEDIES = {
    ":0: ": "Set --rfc2136-port=53 in the arguments of external-dns. The default port is 0.",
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
    "dial tcp": "Check the address of the DNS provider in the arguments of external-dns, and that pods can connect to it.",
}


def find_error(lines: Sequence[str]) -> str:
    """Return the last error of a log in one line, with secrets masked. Empty if there is none, or if a later round succeeded."""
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
    """Return the remedy for an error of external-dns."""
    remedies = (remedy for part, remedy in _REMEDIES.items() if part in error.lower())
    return next(remedies, "Correct the credentials or the arguments of external-dns, as the error says.")


def _unquote(text: str) -> str:
    try:
        return str(json.loads(text))
    except ValueError:  # a single word, or an escape of Go that JSON lacks
        return text.strip('"')
