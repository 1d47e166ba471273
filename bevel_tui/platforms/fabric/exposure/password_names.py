"""Where a closed organization keeps its passwords, and the variables in which its containers get them."""

from __future__ import annotations

from bevel_tui.platforms.fabric.names import fabric_roles
from bevel_tui.records.network import Organization

#: the Secret with generated passwords, and the one with `ca_admin` of the preset
GENERATED = "fabric-passwords"
GIVEN = "fabric-ca-admin"
#: data keys; `identity_key` names the others
CA_ADMIN = "ca-admin"
COUCHDB = "couchdb"
CONSOLE = "console"
CONSOLE_COUCHDB = "console-couchdb"

CA_ADMIN_VARIABLE = "CA_ADMIN_PASSWORD"
ADMIN_VARIABLE = "ADMIN_PASSWORD"
NODE_VARIABLE = "NODE_PASSWORD"
COUCHDB_VARIABLE = "COUCHDB_PASSWORD"
CONSOLE_VARIABLE = "DEFAULT_USER_PASSWORD_INITIAL"

#: the CA's init container that runs ``set_passwords.sh``, and where it mounts `GENERATED`
SETTING_CONTAINER = "set-passwords"
MOUNT_PATH = "/passwords"
#: the ConfigMap with the scripts of the CA's pod, and its mount path
CA_SCRIPTS = "fabric-ca-scripts"
CA_SCRIPTS_PATH = "/ca-scripts"


def identity_key(identity: str) -> str:
    """The data key for an identity of the CA: ``node.peer0`` for ``peer0.<namespace>``, ``user.Admin`` for ``Admin@<namespace>``."""
    return f"user.{identity.rpartition('@')[0]}" if "@" in identity else f"node.{identity.rpartition('.')[0]}"


def user_variable(user: str) -> str:
    """The variable with the password of a user in the preset."""
    return f"USER_PASSWORD_{user.replace('-', '_')}"


def ca_admin_name(organization: Organization) -> str:
    """The identity with which the CA starts. It registers all others."""
    return f"{organization.name}-admin"


def ca_admin_secret(organization: Organization) -> str:
    """The Secret with the key `CA_ADMIN`."""
    return GENERATED if fabric_roles(organization).ca_admin is None else GIVEN
