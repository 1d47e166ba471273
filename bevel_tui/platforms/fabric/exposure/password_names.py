"""Names of the Secrets, keys and environment variables that hold a closed organization's passwords."""

from __future__ import annotations

from bevel_tui.platforms.fabric.names import fabric_roles
from bevel_tui.records.network import Organization

#: the Secrets for generated passwords and for the preset's `ca_admin` password
GENERATED = "fabric-passwords"
GIVEN = "fabric-ca-admin"
#: keys in these Secrets; see `identity_key` for the others
CA_ADMIN = "ca-admin"
COUCHDB = "couchdb"
CONSOLE = "console"
CONSOLE_COUCHDB = "console-couchdb"

CA_ADMIN_VARIABLE = "CA_ADMIN_PASSWORD"
ADMIN_VARIABLE = "ADMIN_PASSWORD"
NODE_VARIABLE = "NODE_PASSWORD"
COUCHDB_VARIABLE = "COUCHDB_PASSWORD"
CONSOLE_VARIABLE = "DEFAULT_USER_PASSWORD_INITIAL"

#: the CA's init container that runs ``set_passwords.sh``, and the path where it mounts `GENERATED`
SET_PASSWORDS_CONTAINER = "set-passwords"
MOUNT_PATH = "/passwords"
#: the ConfigMap with the scripts of the CA's pod, and its mount path
CA_SCRIPTS = "fabric-ca-scripts"
CA_SCRIPTS_PATH = "/ca-scripts"


def identity_key(identity: str) -> str:
    """Return the Secret key that holds the password of a CA identity.

    For example, ``peer0.<namespace>`` maps to ``node.peer0``, and ``Admin@<namespace>`` to ``user.Admin``.
    """
    return f"user.{identity.rpartition('@')[0]}" if "@" in identity else f"node.{identity.rpartition('.')[0]}"


def user_variable(user: str) -> str:
    """Return the name of the environment variable that holds a preset user's password."""
    return f"USER_PASSWORD_{user.replace('-', '_')}"


def ca_admin_name(organization: Organization) -> str:
    """Return the name of the CA's bootstrap identity, which registers all other identities."""
    return f"{organization.name}-admin"


def ca_admin_secret(organization: Organization) -> str:
    """Return the name of the Secret that holds the CA administrator's password."""
    return GENERATED if fabric_roles(organization).ca_admin is None else GIVEN
