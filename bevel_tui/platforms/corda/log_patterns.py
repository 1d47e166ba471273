"""Log lines of Corda's containers that name a cause, with their sources."""

from __future__ import annotations

from bevel_tui.platforms.common.log_pattern import LogPattern, log_pattern

#: "Bevel: X" is a template of Bevel v1.3.0 below platforms/
PATTERNS: tuple[LogPattern, ...] = (
    # Corda: node-api HibernateConfiguration.kt. A migration only creates the tables for which a CorDapp has scripts
    log_pattern(
        "CORDA-SCHEMA",
        r"Incompatible schema change detected.*Schema-validation: missing",
        "its database lacks a table or column that Corda or a CorDapp needs",
        "Back up the database. Then run the node once with the command run-migration-scripts --core-schemas "
        "--app-schemas. If the error remains, the CorDapp has no migration script for this table, so use a "
        "version that has one.",
    ),
    # Corda: node-api SchemaMigration.kt, OutstandingDatabaseChangesException
    log_pattern(
        "CORDA-SCHEMA",
        r"Incompatible (?:database )?schema (?:version|change) detected|outstanding database changes",
        "its database schema is too old for this Corda version or its CorDapps",
        "Back up the database. Then run the node once with the command run-migration-scripts --core-schemas --app-schemas.",
    ),
    # Bevel: r3-corda/charts/corda-node/templates/statefulset-node.yaml
    log_pattern(
        "CORDA-DB",
        r"no DB up and running\. Giving up",
        "its database is not running",
        "Check the database's StatefulSet and its PersistentVolumeClaim.",
        passes=True,
    ),
    # Corda: AbstractNode.kt
    log_pattern(
        "CORDA-REG",
        r"Identity certificate not found",
        "it has no identity",
        "If the node has run before, restore its keys and certificates from Vault or from a backup (bevel-tui "
        "restore): the other nodes accept only that identity. If the node has never run, check that the doorman "
        "is responding.",
    ),
    # Corda: NodeRegistrationException in NetworkRegistrationHelper.kt. Bevel's script prints
    # "Initial Registration Complete" even if the registration has failed
    log_pattern(
        "CORDA-REG",
        r"Error in initial-registration|Unable to contact node registration service|Certificate signing request has been rejected",
        "it is not registered",
        "Read the exception next to this line in the node's log. After a connection error, check that the "
        "doorman is responding. After a rejection, read the reason in the doorman's log, and check that no other "
        "node has the same legal name.",
    ),
    # Corda: KeyStoreHandler.kt
    log_pattern(
        "CORDA-EXPIRED",
        r"TLS certificate for alias '\S+' is expired",
        "its certificates have expired",
        "Renew the certificates of the network's CAs and nodes with the same keys. See Corda CAs in docs/reference/certificates.md.",
    ),
    # mongodb/mongo: ssl_manager_openssl.cpp
    log_pattern(
        "CORDA-DB-EXPIRED",
        r"The provided SSL certificate is expired or not yet valid",
        "its certificate has expired",
        "Run `bevel-tui renew` to sign a new certificate with the database's key.",
    ),
)
