"""An organization's X.509 subject in the two formats of Fabric's charts, escaped for their place."""

from __future__ import annotations

import re

from bevel_tui.platforms.common.organizations import read_subject
from bevel_tui.records.network import Organization

#: characters with a meaning inside double quotes in Bash
_SHELL = re.compile(r'[\\"$`]')


def component_subject(organization: Organization) -> str:
    """The value for ``certs.orgData.componentSubject``. The chart puts it between double quotes into a script, which
    passes it to fabric-ca-client as a CSV list."""
    pairs = (part.partition("=") for part in read_subject(organization).split(","))
    parts = [f"{key.strip().upper()}={value.strip()}" for key, _, value in pairs]
    csv_text = ",".join('"{}"'.format(part.replace('"', '""')) if '"' in part else part for part in parts)
    return _SHELL.sub(lambda char: f"\\{char[0]}", csv_text)


def ca_subject(organization: Organization) -> str:
    r"""The value for ``server.subject``: ``/C=../L=../O=..`` for openssl, with ``\`` before a slash that does not
    start a part.

    ``L`` can have the form latitude/longitude/town; only the town is used. The chart puts the text between double
    quotes into YAML, as the value of an environment variable.
    """
    parts = [part.partition("=") for part in read_subject(organization).split(",")]
    attributes = {key.strip().upper(): value.strip() for key, _, value in parts}
    if "L" in attributes:
        attributes["L"] = attributes["L"].rpartition("/")[2]
    attributes.setdefault("ST", attributes.get("L", "London"))
    for_openssl = "".join(
        f"/{key}=" + re.sub(r"[\\/+]", r"\\\g<0>", attributes[key])
        for key in ("C", "ST", "L", "O", "OU")
        if key in attributes
    )
    for_kubernetes = for_openssl.replace("$", "$$")  # which reads $(NAME) in values
    return re.sub(r'[\\"]', r"\\\g<0>", for_kubernetes)
