"""Format an organization's X.509 subject in the two ways that Fabric's charts expect, with the necessary escaping."""

from __future__ import annotations

import re

from bevel_tui.platforms.common.organizations import read_subject
from bevel_tui.records.network import Organization

#: characters that are special inside double quotes in Bash
_SHELL = re.compile(r'[\\"$`]')


def component_subject(organization: Organization) -> str:
    """Return the value for ``certs.orgData.componentSubject``.

    The chart inserts it into a script in double quotes, and the script passes it to fabric-ca-client as a CSV list.
    """
    pairs = (part.partition("=") for part in read_subject(organization).split(","))
    parts = [f"{key.strip().upper()}={value.strip()}" for key, _, value in pairs]
    csv_text = ",".join('"{}"'.format(part.replace('"', '""')) if '"' in part else part for part in parts)
    return _SHELL.sub(lambda char: f"\\{char[0]}", csv_text)


def ca_subject(organization: Organization) -> str:
    r"""Return the value for ``server.subject``, in openssl's ``/C=../L=../O=..`` format with literal slashes escaped.

    If ``L`` has the form latitude/longitude/town, only the town is used. The chart inserts the text into YAML in double
    quotes, as the value of an environment variable.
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
    for_kubernetes = for_openssl.replace("$", "$$")  # Kubernetes would expand $(NAME)
    return re.sub(r'[\\"]', r"\\\g<0>", for_kubernetes)
