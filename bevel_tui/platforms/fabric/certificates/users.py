"""Read the attributes of a Fabric organization's users, and find their names and passwords. This module does no I/O."""

from __future__ import annotations

import json

from bevel_tui.platforms.common.certificates.enrolment_records import EnrolledIdentity
from bevel_tui.platforms.fabric.exposure.password_names import GENERATED, identity_key
from bevel_tui.platforms.fabric.names import select_attributes
from bevel_tui.records.objects import JsonView

#: the X.509 extension that holds the attributes [fabric-ca: lib/attrmgr]
_EXTENSION = "1.2.3.4.5.6.7.8.1"


def read_attributes(user: EnrolledIdentity) -> dict[str, str]:
    """Return the attributes in a user's signing certificate."""
    extensions = (extension for entry in user.held if not entry.profile for extension in entry.parsed.extensions)
    content = next((each.value.value for each in extensions if each.oid.dotted_string == _EXTENSION), b"{}")
    return select_attributes(JsonView(json.loads(content)).mapping("attrs"))


def name_user(user: str, namespace: str) -> str:
    """Return the name under which a user is registered with the CA. [fabric-catools/templates/configmap.yaml]"""
    return f"{user}@{namespace}"


def locate_password(enrolment: str) -> tuple[str, str]:
    """Return the name of the Secret and the key that hold an identity's password."""
    return GENERATED, identity_key(enrolment)
