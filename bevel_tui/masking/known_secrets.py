"""Track the secrets that this process has handled, so that they can be masked in exceptions and log lines.

Patterns only recognize secrets with a known format. Passwords have no such format, so any code that reads one registers
it here.
"""

from __future__ import annotations

import base64
import contextlib
from collections.abc import Iterator

from bevel_tui.masking.redaction import Redaction
from bevel_tui.records.objects import KubeObject, Object

#: shorter Secret values, or lines of them, are usually words such as "admin" that also occur in object names
_MIN_LENGTH = 8

_secrets: set[str] = set()
#: decoded lazily, because most commands never mask anything
_encoded_secrets: set[str] = set()


def register_secret(value: str | None) -> None:
    """Register a value so that it is masked from now on."""
    if value:
        _secrets.add(value)


def register_secret_objects(response: Object) -> None:
    """Register the values of any Secrets in an API response for masking, except Helm's large release records."""
    if response.get("kind") not in ("Secret", "SecretList"):
        return
    for secret in map(KubeObject, response.get("items") or [response]):
        if secret.get("type") != "helm.sh/release.v1":
            _encoded_secrets.update(map(str, secret.data.values()))


def mask_secrets(text: str) -> str:
    """Mask the registered secrets in the text, along with anything that looks like a key, token or password."""
    return Redaction(tuple(_list_spellings())).text("", text)


def _list_spellings() -> Iterator[str]:
    """Yield each secret in every form that a message might contain: verbatim, escaped, base64-encoded and line by line."""
    for secret in _secrets.copy():  # other threads may add to the sets
        yield from (secret, repr(secret)[1:-1], base64.b64encode(secret.encode(errors="replace")).decode())
        yield from _split_lines(secret)
    for encoded in _encoded_secrets.copy():
        with contextlib.suppress(ValueError):
            decoded = base64.b64decode(encoded)
            if len(decoded) >= _MIN_LENGTH:
                yield from (encoded, repr(decoded)[2:-1])
                yield from _split_lines(decoded.decode())


def _split_lines(secret: str) -> list[str]:
    return [line for line in secret.splitlines() if len(line) >= _MIN_LENGTH]
