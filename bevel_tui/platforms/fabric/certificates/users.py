"""Read a Fabric organization's users from the preset and from their certificates. This module does no I/O."""

from __future__ import annotations

import json
from collections.abc import Mapping

from bevel_tui.platforms.common.certificates.enrolment_records import EnrolledIdentity
from bevel_tui.platforms.fabric.exposure.password_names import GENERATED, identity_key
from bevel_tui.platforms.fabric.names import fabric_roles
from bevel_tui.records.network import Organization
from bevel_tui.records.objects import JsonView

#: the X.509 extension that holds the attributes, and the attributes that the CA sets itself [fabric-ca: lib/attrmgr,
#: lib/attr]
_EXTENSION = "1.2.3.4.5.6.7.8.1"
_FIXED = ("hf.Affiliation", "hf.EnrollmentID", "hf.Type")


def list_users(organization: Organization) -> dict[str, Mapping[str, str]]:
    """Return the attributes of each of the organization's users in the preset, keyed by user name."""
    return {user.name: _select_attributes(user.attributes) for user in fabric_roles(organization).users}


def read_attributes(user: EnrolledIdentity) -> dict[str, str]:
    """Return the attributes in a user's signing certificate."""
    extensions = (extension for entry in user.held if not entry.profile for extension in entry.parsed.extensions)
    content = next((each.value.value for each in extensions if each.oid.dotted_string == _EXTENSION), b"{}")
    return _select_attributes(JsonView(json.loads(content)).mapping("attrs"))


def _select_attributes(attributes: Mapping[str, str]) -> dict[str, str]:
    """Drop the attributes that the CA sets itself, and empty ones, which the CA treats as absent."""
    return {name: value for name, value in attributes.items() if value and name not in _FIXED}


def name_user(user: str, namespace: str) -> str:
    """Return the name under which a user is registered with the CA. [fabric-catools/templates/configmap.yaml]"""
    return f"{user}@{namespace}"


def locate_password(enrolment: str) -> tuple[str, str]:
    """Return the name of the Secret and the key that hold an identity's password."""
    return GENERATED, identity_key(enrolment)
