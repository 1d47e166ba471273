"""Faults of Corda nodes and of the databases that such nodes use."""

from __future__ import annotations

from typing import Any

from tests.diagnosis.reported.builders import (
    crash,
    crashing_node,
    crashing_pod,
    failing_job,
    make_metadata,
    merge,
    running_pod,
)
from tests.diagnosis.reported.checks import failed_check
from tests.diagnosis.reported.fault import (
    CREATES_OR_DELETES,
    DELETES_OR_REGISTERS,
    GITHUB,
    LOSES_IDENTITY_OR_DATA,
    OR_NO_REMEDY,
    REAL_CONTROL_PLANE,
    REGISTERS_OR_LOSES_DATA,
    Objects,
    RecordedFault,
    ReportedFault,
)

_STARTUP_ERROR = "[ERROR] 11:03:59+0000 [main] internal.NodeStartupLogging.invoke - "

_NODE = "Pod/node-0 StatefulSet/node"
_NODE_LOG = "org/node-0/node"
_NEWER = r"upgrade|newer|later (?:version|release)"


def _with_hanging_upload() -> Objects:
    """A ready node, and Job upload, whose pod runs out of time again and again."""
    given = failing_job()["objects"]
    given["Job"][0]["metadata"] = make_metadata("upload")
    (one,) = given["Pod"]
    owner: list[dict[str, Any]] = [{"kind": "Job", "name": "upload", "controller": True}]
    one["metadata"] = make_metadata("upload-x7k2p", labels={"job-name": "upload"}, ownerReferences=owner)
    one["status"]["containerStatuses"][0]["lastState"]["terminated"]["exitCode"] = 124
    return merge(running_pod(), given)


FAULTS: tuple[ReportedFault | RecordedFault, ...] = (
    ReportedFault(
        "database-schema-outdated",
        f"{GITHUB}corda/corda-kubernetes-deployment/issues/31",
        r"database.*(?:schema|migrat)|schema",
        r"run-migration-scripts|migration",
        "Pod/node-0",
        crash(
            "[ERROR] 20:33:45+0800 [main] internal.NodeStartupLogging.invoke - Exception during node "
            "registration: Incompatible database schema version detected, please run the node with configuration "
            "option database.initialiseSchema=true. Reason: There are 92 outstanding database changes that need "
            "to be run. [errorCode=1nkwe50, moreInformationAt=https://errors.corda.net/ENT/4.2/1nkwe50]"
        ),
    ),
    ReportedFault(
        "network-parameters-outdated",
        f"{GITHUB}corda/corda/pull/6015",
        r"network parameters",
        r"network-parameters",
        "Pod/node-0",
        crash(
            "[ERROR] 10:12:01+0000 [main] internal.NodeStartupLogging.invoke - Exception during node startup: "
            "Node is using network parameters with hash 4A1C but the network map is advertising 9F3E. "
            "To resolve this mismatch, and move to the current parameters, delete the network-parameters file "
            "from the node's directory and restart. [errorCode=1abcde, "
            "moreInformationAt=https://errors.corda.net/OS/4.9/1abcde]"
        ),
    ),
    ReportedFault(
        "database-not-reachable",
        f"{GITHUB}ConsenSys-archive/ganache-ui/issues/4759",
        r"could not connect to the database",
        r"JDBC|database.*(?:runs|answers)|address",
        "Pod/node-0",
        crash(
            "[ERROR] 21:27:16+0530 [main] internal.NodeStartupLogging.invoke - Could not connect to the "
            "database. Please check your JDBC connection URL, or the connectivity to the database.: "
            "Could not connect to the database. Please check your JDBC connection URL, or the connectivity to "
            "the database. [errorCode=psra4u, moreInformationAt=https://errors.corda.net/OS/4.0/psra4u]"
        ),
    ),
    ReportedFault(
        "database-not-named",
        f"{GITHUB}corda/corda/pull/4942",
        r"no database selected",
        r"database.*(?:name|URL)|(?:name|URL).*database|setting|values",
        "Pod/node-0",
        crash(
            "[ERROR] 2019-03-27T12:52:45,508Z [main] internal.NodeStartupLogging.invoke - Exception during node "
            "startup: No database selected [errorCode=17gb7w4, "
            "moreInformationAt=https://errors.corda.net/ENT/5.0-SNAPSHOT/17gb7w4] {}",
            "java.sql.SQLException: No database selected",
        ),
    ),
    RecordedFault(
        "identity-key-lost",
        REAL_CONTROL_PLANE,
        r"legal identity not found",
        r"restore the private key",
        "Pod/node-0",
        **crashing_pod(
            "[ERROR] 2026-12-24T07:40:11,101Z [main] internal.NodeStartupLogging. "
            "- Exception during node startup: Private key for the node legal identity not found (alias "
            "identity-private-key) but the corresponding public key for it exists in the database. "
            "This suggests the identity for this node has been lost. Shutting down to prevent network map issues."
        ),
        never=DELETES_OR_REGISTERS,
    ),
    RecordedFault(
        "node-with-a-second-identity",
        f"{GITHUB}corda/corda/issues/2984",
        r"More than one node found with legal name",
        r"former|restore|backup",
        "Pod/node-0",
        **crashing_pod(
            "E 13:50:32-0400 [main] internal.Node.run - Exception during node startup {}",
            " java.lang.IllegalArgumentException: More than one node found with legal name OU=Ledger, O=Carrier, L=London, C=GB",
            "\tat net.corda.node.services.network.PersistentNetworkMapCache.getNodeByLegalName(PersistentNetworkMapCache.kt:161) "
            "~[corda-node-corda-3.0-RC01.jar:?]",
            "\tat net.corda.node.services.network.NetworkMapCacheImpl.getNodeByLegalName(PersistentNetworkMapCache.kt) ~[corda-node-corda-3.0-RC01.jar:?]",
        ),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "certificate-path-incomplete",
        f"{GITHUB}corda/corda/issues/5888",
        r"Certificate path must at least include",
        r"key ?store|chain|issu|path",
        "Pod/node-0",
        **crashing_pod(
            "[ERROR] 2020-01-24T10:00:00,000Z [main] internal.NodeStartupLogging.invoke - Exception during node startup",
            "java.lang.IllegalArgumentException: Certificate path must at least include subject and issuing certificates",
            "\tat net.corda.core.identity.PartyAndCertificate.<init>(PartyAndCertificate.kt:25) ~[corda-core-4.3.jar:?]",
            "\tat net.corda.node.internal.AbstractNode.obtainIdentity(AbstractNode.kt:1106) ~[corda-node-4.3.jar:?]",
        ),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "application-lacks-a-class",
        f"{GITHUB}corda/corda/issues/5790",
        r"NoClassDefFoundError",
        r"CorDapp|\bjar\b|class|library|version",
        "Pod/node-0",
        **crashing_pod(
            "[WARN] 11:35:08+0000 [main] utilities.AppendOnlyPersistentMapBase.set - Double insert in net.corda.node.utilities.AppendOnlyPersistentMap",
            'Exception in thread "main" java.lang.NoClassDefFoundError: io/cordite/commons/utils/jackson/CorditeJacksonInit',
            "        at io.cordite.braid.BraidServerCordaService.<clinit>(BraidServerCordaService.kt:52)",
            "        at sun.reflect.NativeConstructorAccessorImpl.newInstance0(Native Method)",
        ),
    ),
    RecordedFault(
        "database-migration-changed",
        f"{GITHUB}corda/corda/issues/5757",
        r"check ?sum",
        r"version|release" + OR_NO_REMEDY,
        "Pod/node-0",
        **crashing_pod(
            f"{_STARTUP_ERROR}Could not create the DataSource: Validation Failed:",
            "     1 change sets check sum",
            "          migration/node-services.changelog-init.xml::add-new-persistence-table::R3.Corda was: "
            "8:cb3302a80bf346270e0d8f3509c64a9b but is now: 8:fd18fe1733eacfcc01956c8dd5e5d82f",
            " [errorCode=1sgw0t1, moreInformationAt=https://errors.corda.net/OS/4.3/1sgw0t1]",
        ),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "application-without-migration",
        f"{GITHUB}corda/corda-solutions/issues/110",
        r"No migration defined for schema",
        r"CorDapp|migration|version" + OR_NO_REMEDY,
        "Pod/node-0",
        **crashing_pod(
            f"{_STARTUP_ERROR}Could not create the DataSource: No migration defined for schema: "
            "com.r3.businessnetworks.membership.flows.bno.service.PendingMembershipRequestSchema v1 "
            "[errorCode=5k06pt, moreInformationAt=https://errors.corda.net/ENT/4.1/5k06pt] {}",
            "net.corda.nodeapi.internal.persistence.CouldNotCreateDataSourceException: "
            "Could not create the DataSource: No migration defined for schema: "
            "com.r3.businessnetworks.membership.flows.bno.service.PendingMembershipRequestSchema v1",
            "        at net.corda.node.internal.AbstractNodeKt.startHikariPool(AbstractNode.kt:1181) ~[corda-node-4.1.jar:?]",
        ),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "folder-in-place-of-a-file",
        f"{GITHUB}corda/corda/issues/6099",
        r"Is a directory",
        r"file|mount|folder|directory" + OR_NO_REMEDY,
        "Pod/node-0",
        **crashing_pod(
            f"{_STARTUP_ERROR}Exception during node startup: Is a directory [errorCode=1nl9meo, moreInformationAt=https://errors.corda.net/OS/4.3/1nl9meo]"
        ),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "message-broker-not-reachable",
        f"{GITHUB}corda/corda/issues/3743",
        r"AMQ214016|netty connection",
        r"runs|connect|address|firewall" + OR_NO_REMEDY,
        "Pod/node-0 Ledger/node",
        merge(running_pod()),
        {
            "org/node-0/node": (
                "[INFO ] 10:00:01,100 [main] internal.Node.start - Node started up",
                "[ERROR] 10:02:11,245 [Thread-4 (ActiveMQ-client-global-threads)] core.client. - AMQ214016: Failed to create netty connection {}",
                "java.nio.channels.ClosedChannelException: null",
                "\tat io.netty.handler.ssl.SslHandler.channelInactive(...)(Unknown Source) ~[netty-all-4.1.22.Final.jar:4.1.22.Final]",
            )
        },
        (failed_check("ledger-health", "ledger-health", "the node does not answer the others"),),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "database-refuses-the-password",
        f"{GITHUB}camunda/camunda-platform-helm/issues/375",
        r"password authentication failed",
        r"password",
        "Pod/node-0",
        **crashing_pod(
            "14:39:52,288 FATAL [org.keycloak.services] (ServerService Thread Pool -- 62) Error during startup: "
            "java.lang.RuntimeException: Failed to connect to database",
            "\tat org.keycloak.connections.jpa.DefaultJpaConnectionProviderFactory.getConnection(DefaultJpaConnectionProviderFactory.java:377)",
            'Caused by: org.postgresql.util.PSQLException: FATAL: password authentication failed for user "bn_keycloak"',
            "\tat org.postgresql.core.v3.ConnectionFactoryImpl.doAuthentication(ConnectionFactoryImpl.java:525)",
        ),
    ),
    RecordedFault(
        "database-migration-fails",
        f"{GITHUB}corda/corda/pull/7408",
        r"Cannot change transaction isolation level",
        r"version",
        "Pod/node-0",
        **crashing_pod(
            "[ERROR] 14:05:42+0100 [main]liquibase.changelog. - ChangeSet "
            "migration/vault-schema.changelog-v9.xml::update-vault-states::R3.Corda encountered an exception.",
            "[ERROR] 14:05:42+0100 [main] internal.NodeStartupLogging. - Failed to create the datasource: "
            "liquibase.exception.MigrationFailedException: Migration failed for changeset "
            "migration/vault-schema.changelog-v9.xml::update-vault-states::R3.Corda:",
            "     Reason: org.postgresql.util.PSQLException: Cannot change transaction isolation level in the "
            "middle of a transaction.. See the logs for further information and the cause. [Error Code: "
            "database-failed-startup For further information, please go to "
            "https://docs.corda.net/docs/corda-os/4.11/error-codes.html]",
        ),
        never=DELETES_OR_REGISTERS,
    ),
    RecordedFault(
        "registration-finds-no-network-map",
        f"{GITHUB}corda/corda/issues/5574",
        r"Issue with Node registration: netmap",
        r"name|address|network map|resolve" + OR_NO_REMEDY,
        "Pod/node-0",
        **crashing_pod(
            "[ERROR] 2019-10-10T09:24:17,258Z [main] internal.NodeStartupLogging. - Issue with Node registration: netmap",
            "[ERROR] 2019-10-10T09:24:17,319Z [main] internal.NodeStartupLogging. "
            "- Exception during node startup: net.corda.core.utilities.Try$Failure cannot be cast to "
            "net.corda.core.utilities.Try$Success [errorCode=rmnkpl, "
            "moreInformationAt=https://errors.corda.net/OS/4.3-SNAPSHOT/rmnkpl]",
            "java.lang.ClassCastException: net.corda.core.utilities.Try$Failure cannot be cast to net.corda.core.utilities.Try$Success",
            "\tat net.corda.node.internal.NodeStartup.initialiseAndRun(NodeStartup.kt:178) ~[corda-node-4.3.jar:?]",
        ),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "application-installed-twice",
        f"{GITHUB}corda/corda-settler/issues/17",
        r"register over an existing platform flow",
        r"version|CorDapp",
        "Pod/node-0",
        **crashing_pod(
            "[ERROR] 15:19:15+0530 [main] internal.NodeStartupLogging.invoke - Exception during node startup: "
            "Attempting to register over an existing platform flow: class "
            "net.corda.confidential.SwapIdentitiesFlow [errorCode=aixp30, "
            "moreInformationAt=https://errors.corda.net/OS/5.0-SNAPSHOT/aixp30]"
        ),
        never=REGISTERS_OR_LOSES_DATA.replace("regist|", ""),
    ),
    RecordedFault(
        "machine-of-the-node-is-down",
        f"{GITHUB}corda/corda/issues/396",
        r"10\.0\.9\.4:10011",
        r"10\.0\.9\.4",
        "Pod/node-0",
        **crashing_pod(
            "[ERROR] 14:20:08,914 [Thread-1 (ActiveMQ-client-netty-threads)] core.client.createConnection - AMQ214016: Failed to create netty connection",
            "io.netty.channel.AbstractChannel$AnnotatedSocketException: Host is down: /10.0.9.4:10011",
            "\tat sun.nio.ch.Net.connect0(Native Method) ~[?:1.8.0_112]",
        ),
        never=REGISTERS_OR_LOSES_DATA,
    ),
    RecordedFault(
        "certificate-of-another-root",
        f"{GITHUB}corda/corda/issues/4639",
        r"signature check failed",
        r"certificate|root|CA\b",
        "Pod/node-0",
        **crashing_pod(
            "[ERROR] 2019-01-26T19:05:24,244Z [main] internal.Node.run - Exception during node startup {}",
            "java.security.cert.CertPathValidatorException: signature check failed",
            "        at sun.security.provider.certpath.PKIXMasterCertPathValidator.validate(PKIXMasterCertPathValidator.java:135) ~[?:1.8.0_191]",
        ),
        never=REGISTERS_OR_LOSES_DATA,
    ),
    RecordedFault(
        "database-connections-used-up",
        f"{GITHUB}corda/corda/issues/1790",
        r"Connection is not available",
        r"pool|connections|database",
        "Pod/node-0",
        **crashing_pod(
            "E 13:05:18+0200 [main] messaging.NodeMessagingClient.deliver - Caught exception whilst executing message handler for platform.session.0",
            " java.util.concurrent.ExecutionException: java.sql.SQLTransientConnectionException: "
            "HikariPool-1 - Connection is not available, request timed out after 30000ms.",
            "\tat java.util.concurrent.CompletableFuture.reportGet(CompletableFuture.java:357) ~[?:1.8.0_144]",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "database-of-another-identity",
        f"{GITHUB}corda/corda/issues/4069",
        r"is not one of ours",
        r"key ?store|identity|certificates|has no known fix",
        "Pod/node-0",
        **crashing_pod(
            "[ERROR] 2018-10-12T14:24:23,172Z [main] internal.Node.run - Exception during node startup {}",
            "java.lang.IllegalStateException: Identity specified by [c7401749-2e78-4ad2-a68f-94ee3c418ee2] (O=Example, L=London, C=GB) is not one of ours!",
            "\tat net.corda.node.services.statemachine.StateMachineManagerImpl.initFiber(StateMachineManagerImpl.kt:438) ~[corda-node-3.2-corda.jar:?]",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "service-of-the-application-missing",
        f"{GITHUB}corda/corda/issues/5054",
        r"com\.orcalise\.NodeInterestRates\$Oracle",
        r"CorDapp|cordapps|jar",
        "Pod/node-0",
        **crashing_pod(
            "[ERROR] 2019-04-25T15:05:55,113Z [main] internal.NodeStartupLogging.invoke - Exception during node startup",
            "java.lang.IllegalArgumentException: Corda service com.orcalise.NodeInterestRates$Oracle does not exist",
            "\tat net.corda.node.internal.AbstractNode$ServiceHubInternalImpl.cordaService(AbstractNode.kt:1070) ~[corda-node-4.0.jar:?]",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "own-address-not-resolved",
        f"{GITHUB}corda/corda/issues/4119",
        r"clinica|UnresolvedAddress|cannot (?:be )?resolve",
        r"clinica|p2pAddress|address|name",
        "Pod/node-0",
        **crashing_pod(
            "Logs can be found in                    : /opt/corda/logs",
            "Database connection url is              : jdbc:h2:tcp://172.17.0.2:43059/node",
            "Advertised P2P messaging addresses      : clinica:10002",
            "RPC connection address                  : clinica:10003",
            "RPC admin connection address            : clinica:10005",
            "E 17:13:00+0000 [main] internal.Node.run - Exception during node startup {}",
            " java.nio.channels.UnresolvedAddressException: null",
            "\tat io.netty.channel.epoll.AbstractEpollChannel.checkResolvable(AbstractEpollChannel.java:256) ~[netty-all-4.1.9.Final.jar:4.1.9.Final]",
            "\tat io.netty.channel.epoll.EpollServerSocketChannel.doBind(EpollServerSocketChannel.java:90) ~[netty-all-4.1.9.Final.jar:4.1.9.Final]",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "notaries-without-a-common-certificate",
        f"{GITHUB}corda/corda/issues/1896",
        r"name constraints check failed",
        r"certificate|CA\b|has no known fix",
        "Pod/node-0",
        **crashing_pod(
            "[ERROR] 2017-10-17T05:42:31,191Z [main] internal.Node.run - Exception during node startup",
            "rx.exceptions.OnErrorNotImplementedException: name constraints check failed",
            "\tat rx.internal.util.InternalObservableUtils$ErrorNotImplementedAction.call(InternalObservableUtils.java:386)",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "table-with-its-former-name",
        f"{GITHUB}corda/corda/pull/3593",
        r"NODE_ATTACHMENTS_CONTRACT_CLASS_NAME",
        r"rename|migrat|upgrade notes|has no known fix",
        "Pod/node-0",
        **crashing_pod(
            "[ERROR] 2018-07-13T10:02:11,113Z [main] internal.Node.run - Exception during node startup",
            "The database contains the older table name NODE_ATTACHMENTS_CONTRACT_CLASS_NAME instead of "
            "NODE_ATTACHMENTS_CONTRACTS, see upgrade notes to migrate from Corda database version 3.0 "
            "https://docs.corda.net/head/upgrade-notes.html.",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "notary-of-another-type",
        f"{GITHUB}corda/corda/pull/4864",
        r"configured notary type|[Cc]onfigured as validating",
        r"validating|notary|node\.conf|network parameters|has no known fix",
        "Pod/node-0",
        **crashing_pod(
            "[ERROR] 2019-03-08T11:41:00,301Z [main] internal.NodeStartupLogging.invoke - Exception during node startup",
            "java.lang.IllegalStateException: There is a discrepancy in the configured notary type and the one "
            "advertised in the network parameters - shutting down. Configured as validating: true. "
            "Advertised as validating: false",
            "\tat net.corda.node.utilities.NotaryLoader.validateNotaryType(NotaryLoader.kt:81) ~[corda-node-4.0.jar:?]",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "database-driver-not-delivered",
        f"{GITHUB}corda/corda/issues/5762",
        r"database driver class",
        r"drivers",
        "Pod/node-0",
        **crashing_pod(
            "[ERROR] 10:41:53+0000 [main] internal.NodeStartupLogging. "
            "- Could not find the database driver class. Please add it to the 'drivers' folder. See: "
            "https://docs.corda.net/corda-configuration-file.html: Could not find the database driver class. "
            "Please add it to the 'drivers' folder. See: https://docs.corda.net/corda-configuration-file.html "
            "[errorCode=1oswgkz, moreInformationAt=https://errors.corda.net/OS/4.3/1oswgkz]"
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "certificates-not-mounted",
        f"{GITHUB}corda/corda/pull/4905",
        r"certificates directory|/opt/corda/certificates",
        r"mount|volume|Secret|/opt/corda/certificates|has no known fix",
        "Pod/node-0",
        **crashing_pod(
            "[ERROR] 2019-03-20T10:12:41,311Z [main] internal.Node. - Unable to access certificates directory "
            "/opt/corda/certificates. This could be because the node has not been registered with the Identity "
            "Operator. Node will now shutdown"
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "finance-application-of-an-old-release",
        f"{GITHUB}corda/corda/pull/3855",
        r"corda-finance",
        r"corda-finance|latest|newer",
        "Pod/node-0",
        **crashing_pod(
            "Could not create the DataSource: Detected incompatible corda-finance cordapp without database "
            "migration scripts, replace the existing corda-finance-VERSION.jar with the latest one."
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "web-server-without-a-setting",
        f"{GITHUB}corda/corda/pull/469",
        r"keyStorePassword",
        r"keyStorePassword",
        "Pod/node-0",
        **crashing_pod(
            "[ERROR] 2017-03-30T16:15:17,032 [main] Main.main - Exception during node startup",
            "com.typesafe.config.ConfigException$Missing: No configuration setting found for key 'keyStorePassword'",
            "        at com.typesafe.config.impl.SimpleConfig.findKeyOrNull(SimpleConfig.java:152) ~[config-1.3.1.jar:?]",
            "        at com.typesafe.config.impl.SimpleConfig.findOrNull(SimpleConfig.java:170) ~[config-1.3.1.jar:?]",
            "        at net.corda.webserver.WebServerConfig.getKeyStorePassword(WebServerConfig.kt) ~[webserver-0.10-SNAPSHOT.jar:?]",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "application-signed-for-development",
        f"{GITHUB}corda/corda/pull/6291",
        r"development key",
        r"\bsign|cordappSignerKeyFingerprintBlacklist",
        "Pod/node-0",
        **crashing_node(
            "Logs can be found in                    : /opt/corda/logs",
            "[ERROR] 23:59:11+0000 [main] internal.NodeStartupLogging. "
            "- Invalid Cordapps found, that couldn't be loaded: [Problem: "
            "Corresponding contracts are signed by development key only, in Cordapp "
            "file:/opt/corda/cordapps/corda-finance-workflows-4.6.jar],  [errorCode=yy5hyu, "
            "moreInformationAt=https://errors.corda.net/OS/4.6/yy5hyu]",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    # the thread describes the refusal; its words are those of the node's source
    RecordedFault(
        "application-upgraded-with-open-flows",
        f"{GITHUB}corda/corda/pull/3256",
        r"checkpoint",
        r"drain|(?:previous|earlier|older) version",
        "Pod/node-0",
        **crashing_node(
            "Logs can be found in                    : /opt/corda/logs",
            "[ERROR] 23:59:29+0000 [main] internal.NodeStartupLogging. - Found checkpoint for flow: "
            "class com.supplychain.flows.ReceiveContainerFlow that is incompatible with the current installed "
            "version of workflows-2. Please reinstall the previous version of the CorDapp (with hash: "
            "3C5BB18CECD8376D2927EF1ABE4902C89CFE8C28363AB7AB311B1DACC4C81C31), drain your node (see "
            "https://docs.corda.net/upgrading-cordapps.html#flow-drains), and try again.",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "legal-name-with-an-invalid-country",
        f"{GITHUB}ConsenSys-archive/ganache-ui/issues/5526",
        r"country",
        r"country|legal ?name|subject|correct.*(?:setting|value)",
        "Pod/node-0",
        **crashing_node(
            "Logs can be found in                    : /opt/corda/logs",
            "[ERROR] 23:59:29+0000 [main] subcommands.ValidateConfigurationCli.logConfigurationErrors$node - Error(s) while parsing node configuration:",
            '- for path: "myLegalName": value does not comply with CordaX500Name specification (Invalid country code Sg)',
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "java-too-new-for-the-node",
        f"{GITHUB}R3-Archive/cordapp-example/issues/142",
        r"quasar|Java version|version of Java",
        r"\bJava\b|JDK",
        "Pod/node-0",
        **crashing_node(
            "[quasar] ERROR: java/lang/Object",
            "java.lang.IllegalArgumentException",
            "\tat co.paralleluniverse.asm.ClassReader.<init>(Unknown Source)",
            "\tat co.paralleluniverse.fibers.instrument.MethodDatabase.checkFileAndClose(MethodDatabase.java:325)",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "corda-query-without-paging",
        f"{GITHUB}corda/accounts/issues/99",
        r"paging|PageSpecification",
        r"paging|\bpage",
        "Pod/node-0 Job/node",
        **failing_job(
            "Listing the accounts of the node",
            "net.corda.core.node.services.VaultQueryException: There are 201 results, which exceeds the limit of "
            "200 for queries that do not specify paging. In order to retrieve these results, provide a "
            "`PageSpecification(pageNumber, pageSize)` to the method invoked.",
        ),
    ),
    RecordedFault(
        "legal-name-too-short",
        f"{GITHUB}corda/corda/issues/1130",
        r"two letters",
        r"legal ?name|subject|longer",
        "Pod/node-0 StatefulSet/node",
        **crashing_node(
            "[ERROR] 2025-12-31T23:59:20,032 [main] Main.main - Exception during node startup",
            "java.lang.IllegalArgumentException: Illegal input legal name 'NA'. Legal name must have at least two letters",
        ),
    ),
    RecordedFault(
        "corda-lacks-an-earlier-transaction",
        "https://r-css.developreference.com/article/17662841/In+Corda+TransactionResolutionException+when+verifying+a+transaction",
        r"resolution ?(?:failure|exception)|transaction.*missing",
        r"(?:Send|Receive)TransactionFlow|(?:missing|earlier) transaction|(?:correct|fix).*(?:flow|CorDapp)",
        "Pod/node-0 Job/node",
        **failing_job(
            "Starting flow Initiator",
            "net.corda.core.contracts.TransactionResolutionException: "
            "Transaction resolution failure for 3D90346DD7F7397479312EF4DD5A4741F4CA31C2070BC4F8A0588974B1CD1523",
        ),
    ),
    RecordedFault(
        "corda-attachment-too-large-for-rpc",
        f"{GITHUB}corda/corda/issues/3649",
        r"Missing validated user|attachment.*large|large.*(?:attachment|message)",
        rf"smaller|split|maxMessageSize|{_NEWER}",
        f"{_NODE} Pod/upload-x7k2p Job/upload",
        _with_hanging_upload(),
        {
            "org/upload-x7k2p/node": ("Uploading the attachment to node.org:10003",),
            _NODE_LOG: (
                "E 23:59:20+0000 [Thread-0 (ActiveMQ-client-global-threads)] core.client.run - AMQ214000: "
                "Failed to call onMessage {actor_id=user1, actor_store_id=NODE_CONFIG}",
                " java.lang.IllegalArgumentException: Missing validated user from the Artemis message",
                "\tat net.corda.node.services.messaging.RPCServer.actorFrom(RPCServer.kt:410) ~[corda-node-corda-3.0.jar:?]",
                "\tat net.corda.node.services.messaging.RPCServer.context(RPCServer.kt:404) ~[corda-node-corda-3.0.jar:?]",
            ),
        },
    ),
    RecordedFault(
        "single-quotes-in-node-conf",
        f"{GITHUB}corda/corda/pull/5652",
        r"List should have ended|double.quote",
        r"quot|(?:correct|fix).*node\.conf|line 21",
        "Pod/node-0 StatefulSet/node",
        **crashing_node(
            "[ERROR] 23:59:21+0000 [main] node.SharedNodeCmdLineOptions.logRawConfigurationErrors - There were "
            "error(s) while attempting to load the node configuration:",
            "[ERROR] 23:59:21+0000 [main] node.SharedNodeCmdLineOptions.logRawConfigurationErrors - "
            "/opt/corda/node.conf: 21: List should have ended with ] or had a comma, instead had token: "
            "':' (if you want ':' to be part of a string value, then double-quote it)",
        ),
    ),
)
