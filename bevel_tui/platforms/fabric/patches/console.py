"""Patches of fabric-operations-console."""

from __future__ import annotations

from bevel_tui.platforms.fabric.exposure.password_names import (
    COUCHDB_VARIABLE,
)
from bevel_tui.platforms.fabric.patch_names import (
    CLOSED_CONSOLE,
)
from bevel_tui.platforms.fabric.patched_scripts import BIND_COUCHDB_LOCALLY, COUCHDB_PORT
from bevel_tui.records.chart_files import Tree, replace_all
from bevel_tui.records.patches import define_patch


@define_patch(CLOSED_CONSOLE, "fabric-operations-console")
def close_console(tree: Tree) -> Tree:
    """Replace the password ``password`` of the console and of its database, which only the console's pod can then reach.

    The console copies its first default password into its database. The empty setting deletes that copy.
    [fabric-operations-console/templates; hyperledger-labs/fabric-operations-console: packages/athena/libs/settings.js]
    """
    start = f"{BIND_COUCHDB_LOCALLY}; exec tini -- /docker-entrypoint.sh /opt/couchdb/bin/couchdb"
    return replace_all(
        tree,
        ("CouchDB's port", COUCHDB_PORT, "", 1),
        (
            "CouchDB's image",
            r"^( +)image: .*images\.couchdb.*\n",
            rf"\g<0>\1command:\n\1- sh\n\1- -c\n\1- {start}\n",
            1,
        ),
        ("the login to CouchDB", r"admin:password@.*:5984", f"admin:$({COUCHDB_VARIABLE})@127.0.0.1:5984", 1),
        ("the first password", r"default_user_password_initial: password", "default_user_password: null", 1),
    )
