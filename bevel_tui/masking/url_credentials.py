"""Remove credentials from URLs that a user has typed.

People paste passwords without escaping them, so a URL parser can't tell where one ends. Everything up to the last "@"
is removed instead, which sometimes removes too much.
"""

from __future__ import annotations

import re

#: the end of the credentials, as opposed to the start of an image digest
_AT = r"@(?!sha256:)"
_CREDENTIALS = (
    # user:password@ without a scheme; within a longer text, it must be one word
    re.compile(rf"^(?!mailto:)[^\s:/]+:(?!//|\s).*{_AT}"),
    re.compile(rf"(?<=\s)(?!mailto:)[^\s:/]+:(?!//)\S*{_AT}"),
    # scheme://user:password@
    re.compile(rf"(?<=://)[^/:\[\s]*:.*{_AT}"),
    # https://token@, or https://to/ken@ unless it starts with a domain name
    re.compile(rf"(?:(?<=http://)|(?<=https://)|(?<=oci://))(?:[^/\s]*|[^/.\[\s]*/\S*){_AT}", re.IGNORECASE),
    # a password that is still being typed
    re.compile(r"(?<=://)[^/:\[\s]*:(?!\d+\b|[${])\S+$"),
    re.compile(r"(?<=[?&;])[\w-]*(?:password|pwd|token|secret|key|sig|signature)=[^&\s]+&?", re.IGNORECASE),
)


def strip_credentials(text: str) -> str:
    """Return `text` without anything that may be a password or token in a URL."""
    for pattern in _CREDENTIALS:
        text = pattern.sub("", text)
    return text
