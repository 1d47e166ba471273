"""For each field that a ledger uses: a change in a running network, and its fate.

A field without a case fails `test_every_field_has_a_case`. Add one here, and decide what must become of it.
"""

from __future__ import annotations

from dataclasses import dataclass

from tests.network.documents import BESU, FABRIC, QUORUM, with_values
from tests.platforms.besu.partners import AUDITOR, make_file
from tests.platforms.fabric.partners import make_entry

#: the gate or a rule refuses it, at least without consent
REFUSED = "refused"
#: only the clusters can tell that it must be refused, so the laws accept either verdict
REFUSED_BY_CLUSTER = "refused by the cluster"
#: it changes how a run works, or nothing that this network has; the releases stay as they are
RUN_ONLY = "run only"


@dataclass(frozen=True)
class TakesEffect:
    """The change takes effect: afterwards, and not before, an object of that kind contains the text.

    ``Pod`` includes the templates of workloads. ``Release`` stands for the values of a release whose Job writes to the
    ledger, and ``Step`` for a step that is no release. With `is_gone`, the text disappears.
    """

    kind: str
    text: str
    is_gone: bool = False


@dataclass(frozen=True)
class Announced:
    """Released versions have documented that the ledger keeps what the preset drops. An effect with this code says so."""

    code: str


@dataclass(frozen=True)
class Case:
    """`given` and `along` are further changes, for the running network and with the change. A case that `is_one_way`
    counts from the moment that it is asked for, so the former preset is accepted but does not undo it."""

    path: str
    value: object
    fate: object
    given: tuple = ()
    along: tuple = ()
    is_one_way: bool = False

    def make_documents(self, base):
        before = with_values(base, *self.given)
        return before, with_values(before, (self.path, self.value), *self.along)


CHAINCODE = {"name": "assets", "external": {"image": "example.test/assets:1"}}
USER = {"name": "alice", "attributes": {"role": "approver"}}
BASES = {
    "besu": with_values(
        BESU,
        ("platform.version", "26.6.0"),
        ("organizations.0.besu", {"validators": 1, "members": 0}),
    ),
    "fabric": with_values(
        FABRIC,
        (
            "platform",
            {"type": "fabric", "version": "2.5.15", "channels": [{"name": "trade"}], "chaincodes": [CHAINCODE]},
        ),
        ("organizations.0.fabric", {"orderers": 1, "peers": 1}),
        ("organizations.1.fabric", {"users": [USER]}),
    ),
}

OLD = (("defaults", 2024),)
PUBLIC = (("access", "public"),)
ADOPTED = (("organizations.0.state", "existing"), ("organizations.1.state", "existing"))
OPEN = (*PUBLIC, ("organizations.1.exposure", "open"))
ALL_OPEN = (*OLD, *OPEN, ("organizations.0.exposure", "open"))
VAULT = (("vault", {"address": "http://vault.example.test", "token": {"env": "A"}}),)
LOGIN = (("registry", {"server": "ghcr.io", "username": {"env": "A"}, "password": {"env": "B"}}),)
EXISTING = (("clusters.0.existing_gateway", {"namespace": "edge", "service": "door"}),)
FORWARDED = (("clusters.0.gateway_address", "192.0.2.7"),)
NODE_PORTS = (*FORWARDED, ("clusters.0.gateway_service", "NodePort"))
ATTACHED = (
    ("gateway.type", "gateway-api"),
    *((f"clusters.{i}.existing_gateway", {"namespace": "edge", "name": "door"}) for i in (0, 1)),
)
UPDATES = (("dns", {"mode": "rfc2136", "rfc2136": {"server": "192.0.2.1", "key_name": "a", "key": {"env": "A"}}}),)
CONTROLLER = (("dns", {"mode": "external-dns", "external_dns": {"provider": "aws"}}),)
PROVISIONER = (("clusters.0.storage", {"provisioner": "disk.example.test"}),)
IGNORED = (("ignore_drift", [{"kind": "StatefulSet", "field": "spec.replicas"}]),)
CONSORTIUM = {"id": "0b9f3c52-7d41-4e8a-9c16-5a2e7f80d3b4"}
AGREED = (("consortium", CONSORTIUM),)
EXCHANGED = (("consortium", {**CONSORTIUM, "exchange": {"git": "git@git.example.test:first.git"}}),)
SIGNING_KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEeDRwfnhba7t1wr72FM16r4pxjBo4ggWtaAnluSKFY9"
TOLERATION = (("placement.tolerations", [{"key": "ledger"}]),)


def list_pod_cases(path, mark, role_cpu):
    """The cases of one place with the fields of `PodSettings`."""
    preference = {"matchExpressions": [{"key": f"near-{mark}", "operator": "Exists"}]}
    affinity = {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 1, "preference": preference}]}
    return [
        Case(f"{path}.size", "production", TakesEffect("StatefulSet", "50Gi"), given=(("pods.size", "small"),)),
        Case(f"{path}.resources.requests.cpu", role_cpu, TakesEffect("Pod", role_cpu)),
        Case(f"{path}.resources.limits.memory", "4321Mi", TakesEffect("Pod", "4321Mi")),
        Case(f"{path}.sidecar_resources.limits.memory", "765Mi", TakesEffect("Pod", "765Mi")),
        Case(f"{path}.volume", "61Gi", TakesEffect("StatefulSet", "61Gi")),
        Case(f"{path}.mirror", "mirror.example.test", TakesEffect("Pod", "mirror.example.test/")),
        Case(f"{path}.images", dict.fromkeys(IMAGES, "own.example.test/node"), TakesEffect("Pod", "own.example.test/node")),
        Case(f"{path}.pull_secret", f"pull-{mark}", TakesEffect("Pod", f"pull-{mark}")),
        Case(f"{path}.labels", {f"team-{mark}": "a"}, TakesEffect("Pod", f"team-{mark}")),
        Case(f"{path}.annotations", {f"note-{mark}": "a"}, TakesEffect("Pod", f"note-{mark}")),
        Case(f"{path}.node_selector", {f"pool-{mark}": "a"}, TakesEffect("Pod", f"pool-{mark}")),
        Case(f"{path}.tolerations", [{"key": f"taint-{mark}"}], TakesEffect("Pod", f"taint-{mark}")),
        Case(f"{path}.affinity", {"nodeAffinity": affinity}, TakesEffect("Pod", f"near-{mark}")),
        Case(f"{path}.priority_class", "urgent", TakesEffect("Pod", "urgent")),
    ]  # fmt: skip


IMAGES = ("docker.io/hyperledger/besu", "docker.io/hyperledger/fabric-peer")

#: no ledger reads these fields, so one ledger tries them for both
SURROUNDINGS = [
    Case("clusters.2", {"name": "south", "context": "c-south", "domain": "south.example.test"}, RUN_ONLY),
    Case("consortium.id", "1c0a4d63-8e52-4f9b-8d27-6b3f8091e4c5", RUN_ONLY, given=AGREED),
    Case("consortium.exchange.folder", "/mnt/trade", RUN_ONLY, given=AGREED),
    Case("consortium.exchange.git", "git@git.example.test:second.git", RUN_ONLY, given=EXCHANGED),
    Case("consortium.exchange.branch", "bundles", RUN_ONLY, given=EXCHANGED),
    Case("organizations.0.signing_key", SIGNING_KEY, RUN_ONLY, given=AGREED),
    Case("clusters.0.context", "renamed", RUN_ONLY),
    Case("clusters.0.kubeconfig", "other.yaml", RUN_ONLY),
    Case("clusters.0.existing_gateway.namespace", "front", TakesEffect("Step", "front"), given=EXISTING),
    Case("clusters.0.existing_gateway.service", "portal", TakesEffect("Step", "portal"), given=EXISTING),
    Case("clusters.0.existing_gateway.name", "portal", TakesEffect("HTTPRoute", "portal"), given=ATTACHED),
    Case("clusters.0.existing_gateway.address", "192.0.2.7", TakesEffect("Step", "192.0.2.7"), given=EXISTING),
    Case("clusters.0.public_ip", "192.0.2.7", RUN_ONLY),
    Case("clusters.0.gateway_address", "192.0.2.7", TakesEffect("Service", "192.0.2.7")),
    Case("clusters.0.gateway_service", "NodePort", TakesEffect("Service", "30443"), given=FORWARDED),
    Case("clusters.0.gateway_node_ports", {"443": 32443}, TakesEffect("Service", "32443"), given=NODE_PORTS),
    Case("clusters.0.dns", "skip", RUN_ONLY),
    Case("dns.mode", "external-dns", TakesEffect("Service", "external-dns")),
    Case("dns.resolvers", ["192.0.2.53"], RUN_ONLY),
    Case("dns.ttl", 60, RUN_ONLY),
    Case("dns.service", "nip.example.test", RUN_ONLY),
    Case("dns.rfc2136.server", "192.0.2.2", TakesEffect("Step", "192.0.2.2"), given=UPDATES),
    Case("dns.rfc2136.key_name", "second", TakesEffect("Step", "second"), given=UPDATES),
    Case("dns.rfc2136.key_algorithm", "hmac-sha512", TakesEffect("Step", "hmac-sha512"), given=UPDATES),
    Case("dns.rfc2136.key", {"env": "NEW"}, TakesEffect("Step", "NEW"), given=UPDATES),
    Case("dns.external_dns.provider", "google", TakesEffect("Pod", "google"), given=CONTROLLER),
    Case("dns.external_dns.credentials", "zone-login", TakesEffect("Pod", "zone-login"), given=CONTROLLER),
    Case("dns.external_dns.owner", "keeper", TakesEffect("Pod", "keeper"), given=CONTROLLER),
    Case("dns.external_dns.zone", "example.test", TakesEffect("Pod", "=example.test"), given=CONTROLLER),
    Case("dns.external_dns.policy", "upsert-only", TakesEffect("Pod", "upsert-only"), given=CONTROLLER),
    Case("dns.external_dns.args", ["--dry-run"], TakesEffect("Pod", "--dry-run"), given=CONTROLLER),
    # the digest of the chart, and not its source, decides whether a release is upgraded
    Case("charts.ledger.path", "bevel", RUN_ONLY),
    Case("charts.ledger.repository", "https://charts.example.test", RUN_ONLY),
    Case("charts.gateways.oci", "oci://charts.example.test/gateways", RUN_ONLY),
    Case("charts.gateways.digests", {"a": f"sha256:{'0' * 64}"}, RUN_ONLY, given=(("charts.gateways.path", "a"),)),
    Case("registry.server", "quay.io", TakesEffect("Step", "'quay.io'"), given=LOGIN),
    Case("registry.username", {"env": "NEW"}, TakesEffect("Step", "NEW"), given=LOGIN),
    Case("registry.password", {"env": "NEW"}, TakesEffect("Step", "NEW"), given=LOGIN),
    Case("placement.tolerations.0.key", "reserved", TakesEffect("Pod", "reserved"), given=TOLERATION),
    Case("placement.tolerations.0.operator", "Exists", TakesEffect("Pod", '"Equal"', is_gone=True), given=TOLERATION),
    Case("placement.tolerations.0.value", "reserved", TakesEffect("Pod", "reserved"), given=TOLERATION),
    Case("placement.tolerations.0.effect", "NoExecute", TakesEffect("Pod", "NoExecute"), given=TOLERATION),
    Case("ignore_drift.0.kind", "Deployment", RUN_ONLY, given=IGNORED),
    Case("ignore_drift.0.name", "peer*", RUN_ONLY, given=IGNORED),
    Case("ignore_drift.0.namespace", "*-net", RUN_ONLY, given=IGNORED),
    Case("ignore_drift.0.field", "metadata.labels", RUN_ONLY, given=IGNORED),
    Case("probe.timeout", 9, RUN_ONLY),
    Case("probe.retry", 9, RUN_ONLY),
    Case("probe.pods", False, RUN_ONLY),
    Case("probe.admission", False, RUN_ONLY),
    Case("probe.image", "example.test/probe:1", RUN_ONLY),
]  # fmt: skip

SHARED = [
    Case("name", "other", REFUSED_BY_CLUSTER),
    Case("defaults", 2026, TakesEffect("Pod", "RuntimeDefault"), given=OLD),
    Case("platform.type", "quorum", REFUSED, along=tuple(QUORUM.items())),
    Case("gateway.type", "none", REFUSED, given=(("organizations.1.cluster", "east"), ("clusters.1", ...))),
    Case("clusters.1.name", "north", REFUSED, along=(("organizations.1.cluster", "north"),)),
    Case("clusters.0.domain", "new.example.test", REFUSED),
    Case("clusters.0.provider", "aws", TakesEffect("Service", "internet-facing")),
    Case("clusters.0.storage.class", "fast", REFUSED_BY_CLUSTER),
    Case("clusters.0.storage.provisioner", "other.example.test", REFUSED, given=PROVISIONER),
    Case("clusters.0.storage.parameters", {"type": "ssd"}, REFUSED, given=PROVISIONER),
    Case("clusters.0.gateway_annotations", {"example.test/cost": "ledger"}, TakesEffect("Service", "example.test/cost")),
    Case("clusters.0.pods.labels", {"site": "harbour"}, TakesEffect("Pod", "harbour")),
    Case("organizations.1", ..., REFUSED),
    Case("organizations.0.name", "maker", REFUSED),
    Case("organizations.0.cluster", "west", REFUSED),
    Case("organizations.1.namespace", "elsewhere", REFUSED),
    Case("organizations.1.domain", "carrier.example.test", REFUSED),
    Case("organizations.1.managed", False, RUN_ONLY),
    Case("organizations.1.state", "existing", REFUSED),
    Case("organizations.1.exposure", "open", REFUSED),
    Case("organizations.1.exposure", "closed", TakesEffect("Pod", "automountServiceAccountToken"), given=ALL_OPEN, is_one_way=True),
    Case("exposure.source_ranges", ["0.0.0.0/1"], TakesEffect("Service", "0.0.0.0/1")),
    Case("registry.pull_secret", "second-login", TakesEffect("Pod", "second-login"), given=LOGIN),
    Case("vault", VAULT[0][1], REFUSED),
    Case("vault.address", "http://safe.example.test", TakesEffect("Release", "safe.example.test"), given=VAULT),
    Case("vault.token", {"env": "NEW"}, TakesEffect("Step", "NEW"), given=VAULT),
    Case("vault.secret_engine", "moved", REFUSED, given=VAULT),
    Case("vault.kubernetes_urls", {"west": "https://west.example.test"}, REFUSED, given=VAULT),
    Case("placement.node_selector", {"pool": "ledgers"}, TakesEffect("Pod", "ledgers")),
    Case("placement.tolerations", [{"key": "reserved"}], TakesEffect("Pod", "reserved")),
    *list_pod_cases("pods", "all", "111m"),
    Case("pods.volume", "9Gi", REFUSED_BY_CLUSTER),
    Case("pods.network_policy", False, TakesEffect("NetworkPolicy", "podSelector", is_gone=True)),
    Case("pods.client_namespaces", ["shop"], TakesEffect("NetworkPolicy", "shop")),
    Case("pods.allow_mesh", "istio-ambient", TakesEffect("NetworkPolicy", "169.254.7.127")),
    Case("monitoring.labels", {"release": "watcher"}, TakesEffect("ServiceMonitor", "watcher")),
]  # fmt: skip

ACCOUNT = (("platform.accounts", [{"address": f"0x{'a' * 40}"}]),)
TOKEN = (("exposure", {"rpc": "token", "rpc_token": {"env": "A"}}),)
TESSERA = (("platform", {"type": "besu", "transaction_manager": "tessera"}), *VAULT)
PASSWORD = (("platform.account_password", {"env": "A"}),)
PARTNER = (("platform.external_nodes", [AUDITOR]),)

BESU_CASES = [
    Case("platform.genesis", make_file(), REFUSED, along=(*PARTNER, ("organizations.0.besu", {"members": 1}))),
    Case("platform.external_nodes", [AUDITOR], TakesEffect("Release", "192.0.2.7"), is_one_way=True),
    Case("platform.external_nodes.0.name", "other", RUN_ONLY, given=PARTNER),
    Case("platform.external_nodes.0.enode", AUDITOR["enode"].replace(".7:", ".8:"), TakesEffect("Release", "192.0.2.8"), given=PARTNER),
    Case("organizations.1.besu.archive_members", [1], TakesEffect("Pod", '"FOREST"')),
    Case("platform.version", "26.10.2", TakesEffect("Pod", "besu:26.10.2")),
    Case("platform.version", "24.1.0", TakesEffect("Pod", "besu:24.1.0"), given=(*ADOPTED, ("platform.version", "23.10.2"))),
    Case("platform.consensus", "ibft2", REFUSED),
    Case("platform.chain_id", 7, REFUSED),
    Case("platform.block_period", 2, TakesEffect("Pod", "besu-rules-"), is_one_way=True),
    Case("platform.empty_block_period", 77, TakesEffect("Pod", "besu-rules-"), is_one_way=True),
    Case("platform.evm_version", "shanghai", REFUSED),
    Case("platform.gas_limit", 30_000_000, TakesEffect("Pod", "GAS_LIMIT=30000000"), is_one_way=True),
    Case("platform.accounts", ACCOUNT[0][1], REFUSED),
    Case("platform.accounts.0.address", f"0x{'b' * 40}", REFUSED, given=ACCOUNT),
    Case("platform.accounts.0.ether", 5, REFUSED, given=ACCOUNT),
    Case("platform.transaction_manager", "none", REFUSED, given=TESSERA),
    Case("platform.bootnodes", True, REFUSED),
    Case("platform.service_names", "full", RUN_ONLY),
    Case("platform.node_allowlist", True, TakesEffect("Pod", "peer-filter"), given=(*PUBLIC, ("platform.node_allowlist", False))),
    Case("platform.account_password", {"env": "A"}, REFUSED),
    Case("platform.account_password", ..., REFUSED, given=PASSWORD),
    Case("platform.account_password", {"env": "B"}, REFUSED, given=(*PASSWORD, *OPEN)),
    Case("platform.account_password", {"env": "B"}, REFUSED, given=PASSWORD),
    Case("gateway.edition", "edge-stack", TakesEffect("Service", "edge-stack")),
    Case("gateway.p2p_ports", "16010-16050", REFUSED),
    Case("gateway.p2p_ports", "15010-15020", RUN_ONLY),
    Case("clusters.0.existing_gateway.ingress_class", "inner", REFUSED, given=EXISTING),
    Case("organizations.2", {"name": "insurer", "cluster": "west"}, TakesEffect("Pod", "member-insurer-1")),
    Case("organizations.1.release_names", {"member-carrier-1": "node"}, REFUSED, given=ADOPTED),
    Case("organizations.1.release_ports", {"member-carrier-1": 15033}, REFUSED, given=ADOPTED),
    Case("organizations.1.subject", "O=Other,L=Paris,C=FR", RUN_ONLY),
    # the Jobs that vote stay in the plan; with the former preset, they have nothing to vote on
    Case("organizations.0.besu.validators", 2, TakesEffect("Pod", "validator-2"), is_one_way=True),
    Case("organizations.1.besu.members", 2, TakesEffect("Pod", "member-carrier-2")),
    Case("access", "members", TakesEffect("Pod", "rpc-token"), given=PUBLIC),
    Case("access", "members", TakesEffect("Pod", "peer-filter"), given=PUBLIC),
    Case("exposure.rpc", "token", TakesEffect("Pod", "rpc-token"), given=(*PUBLIC, ("exposure.rpc", "public"))),
    Case("exposure.rpc_token", {"env": "NEW"}, TakesEffect("Step", "NEW"), given=TOKEN),
    Case("exposure.rpc_token", ..., REFUSED, given=TOKEN),
    Case("vault.auth_delegator", "existing", REFUSED, given=VAULT),
    Case("vault.ca", {"file": "ca.pem"}, REFUSED, given=VAULT),
    Case("pods.database_resources.limits.memory", "2345Mi", TakesEffect("Pod", "2345Mi"), given=TESSERA),
    Case("pods.database_volume", "33Gi", TakesEffect("StatefulSet", "33Gi"), given=TESSERA),
    Case("pods.disruption_budget", False, TakesEffect("PodDisruptionBudget", "selector", is_gone=True), given=(("organizations.0.besu.validators", 4),)),
    *list_pod_cases("pods.roles.validator", "role", "222m"),
    Case("pods.roles.transaction-manager.database_resources.limits.memory", "2345Mi", TakesEffect("Pod", "2345Mi"), given=TESSERA),
    Case("pods.roles.transaction-manager.database_volume", "33Gi", TakesEffect("StatefulSet", "33Gi"), given=TESSERA),
    Case("pods.roles.validator.env", {"BESU_RPC_MAX_LOGS_RANGE": "10000"}, TakesEffect("Pod", "BESU_RPC_MAX_LOGS_RANGE")),
    Case("pods.roles.member.values", {"node": {"besu": {"http": {"maxActiveConnections": 4321}}}}, TakesEffect("Release", "4321")),
]  # fmt: skip

CODE = "platform.chaincodes.0"
NEW_CODE = ((f"{CODE}.version", "2"),)
REPOSITORY = ((CODE, {"name": "assets", "repository": {"url": "git.example.test/assets"}}),)
PRIVATE = (*REPOSITORY, (f"{CODE}.repository.username", "a"), (f"{CODE}.repository.password", {"env": "A"}))
SOURCE = ((CODE, {"name": "assets", "source": "assets", "registry": "one.example.test"}),)
TWO_CHANNELS = (("platform.channels.1", {"name": "bills"}),)
OWN_CHANNEL = (("platform.channels.1", {"name": "bills", "participants": ["supplychain"]}),)
COLLECTION = (
    (f"{CODE}.collections", [{"name": "prices", "organizations": ["supplychain", "carrier"], "required_peers": 0}]),
)
PRICES = f"{CODE}.collections.0"
POLICY = "OR('carrierMSP.peer')"

WITH_BANK = (
    ("platform.external_organizations", [make_entry()]),
    ("platform.channels.1", {"name": "bills", "participants": ["supplychain", "carrier", "bank"]}),
)

FABRIC_CASES = [
    Case(*WITH_BANK[0], TakesEffect("Release", "BankMSP"), along=WITH_BANK[1:]),
    Case("platform.external_organizations.0.name", "lender", REFUSED, given=WITH_BANK, along=(("platform.channels.1.participants.2", "lender"),)),
    Case("platform.external_organizations.0.definition", make_entry("OtherMSP")["definition"], REFUSED, given=WITH_BANK),
    Case("platform.external_organizations.0.anchor_peer", "peer:7051", Announced("partner-unchanged"), given=WITH_BANK),
    Case("platform.version", "2.5.16", TakesEffect("Pod", "fabric-peer:2.5.16")),
    Case("platform.version", "2.5.16", REFUSED, given=(*ADOPTED, ("platform.version", "2.5.4"))),
    Case("platform.state_database", "leveldb", REFUSED),
    Case("platform.service_names", "full", REFUSED),
    Case("platform.channels.1", {"name": "bills"}, TakesEffect("Release", "bills")),
    Case("platform.channels.1.name", "notes", Announced("channel-unmanaged"), given=TWO_CHANNELS),
    Case("platform.channels.1.participants", ["supplychain", "carrier"], TakesEffect("Release", '"channel": "bills"'), given=OWN_CHANNEL),
    Case("platform.channels.0.creator", "carrier", RUN_ONLY),
    Case("platform.channels.0.batch.timeout", "750ms", TakesEffect("Release", "750ms")),
    Case("platform.channels.0.batch.max_messages", 4321, TakesEffect("Release", "4321")),
    Case("platform.channels.0.batch.preferred_kib", 2000, TakesEffect("Release", "2048000")),
    Case("platform.chaincodes.1", {**CHAINCODE, "name": "tokens"}, TakesEffect("Pod", "cc-tokens")),
    Case(f"{CODE}.name", "tokens", TakesEffect("Pod", "cc-tokens")),
    Case(f"{CODE}.version", "2", TakesEffect("Pod", "assets_2")),
    Case(f"{CODE}.versioned_server", True, TakesEffect("Pod", "cc-assets--1")),
    Case(f"{CODE}.sequence", 2, RUN_ONLY),
    Case(f"{CODE}.sequence", 2, REFUSED, given=((f"{CODE}.sequence", 3),)),
    Case(f"{CODE}.channel", "bills", TakesEffect("Release", '"channel": {"name": "bills"}'), given=TWO_CHANNELS),
    Case(f"{CODE}.channels", ["trade", "bills"], TakesEffect("Release", '"channel": {"name": "bills"}'), given=TWO_CHANNELS),
    Case(f"{CODE}.organizations", ["carrier", "supplychain"], RUN_ONLY),
    Case(f"{CODE}.lang", "java", REFUSED, given=REPOSITORY),
    Case(f"{CODE}.main_directory", "main", REFUSED, given=REPOSITORY),
    Case(f"{CODE}.repository.url", "git.example.test/fork", REFUSED, given=REPOSITORY),
    Case(f"{CODE}.repository.branch", "stable", REFUSED, given=REPOSITORY),
    Case(f"{CODE}.repository.branch", "stable", TakesEffect("Release", "stable"), given=REPOSITORY, along=NEW_CODE),
    Case(f"{CODE}.repository.path", "contracts", REFUSED, given=REPOSITORY),
    Case(f"{CODE}.repository.username", "reader", TakesEffect("Release", "reader"), given=PRIVATE),
    Case(f"{CODE}.repository.password", {"env": "NEW"}, TakesEffect("Step", "NEW"), given=PRIVATE),
    # the content of the folder gives the version and the indexes
    Case(f"{CODE}.source", "moved", RUN_ONLY, given=SOURCE),
    Case(f"{CODE}.indexes", {"indexes/a.json": "{}"}, TakesEffect("Pod", "assets_h123456789"), given=SOURCE, along=((f"{CODE}.version", "h123456789"),)),
    Case(f"{CODE}.registry", "two.example.test", TakesEffect("Pod", "two.example.test"), given=SOURCE),
    Case(f"{CODE}.external.image", "example.test/assets:2", TakesEffect("Pod", "assets:2")),
    Case(f"{CODE}.external.address", "two.example.test:9999", REFUSED, given=((f"{CODE}.external", {"address": "one.example.test:9999"}),)),
    Case(f"{CODE}.endorsement", POLICY, TakesEffect("Release", "carrierMSP.peer")),
    Case(f"{CODE}.collections", COLLECTION[0][1], TakesEffect("ConfigMap", "prices")),
    Case(f"{PRICES}.name", "costs", REFUSED, given=COLLECTION),
    Case(f"{PRICES}.organizations", ["carrier"], TakesEffect("ConfigMap", "supplychainMSP.member", is_gone=True), given=COLLECTION),
    Case(f"{PRICES}.required_peers", 1, TakesEffect("ConfigMap", r'requiredPeerCount\": 1'), given=COLLECTION),
    Case(f"{PRICES}.max_peers", 1, TakesEffect("ConfigMap", r'maxPeerCount\": 1'), given=COLLECTION),
    Case(f"{PRICES}.blocks_to_live", 9, REFUSED, given=COLLECTION),
    Case(f"{PRICES}.member_only_read", False, TakesEffect("ConfigMap", r'memberOnlyRead\": false'), given=COLLECTION),
    Case(f"{PRICES}.member_only_write", False, TakesEffect("ConfigMap", r'memberOnlyWrite\": false'), given=COLLECTION),
    Case(f"{PRICES}.endorsement", POLICY, TakesEffect("ConfigMap", "carrierMSP.peer"), given=COLLECTION),
    Case(f"{CODE}.init", ["InitLedger"], REFUSED),
    Case(f"{CODE}.check", ["Ping"], RUN_ONLY),
    Case("gateway.edition", "edge-stack", RUN_ONLY),
    Case("gateway.p2p_ports", "16010-16050", RUN_ONLY),
    Case("clusters.0.existing_gateway.ingress_class", "inner", TakesEffect("Ingress", "inner"), given=EXISTING),
    Case("organizations.2", {"name": "insurer", "cluster": "west"}, TakesEffect("Pod", "insurer-net")),
    Case("organizations.1.release_names", {"peer0": "node"}, REFUSED, given=ADOPTED),
    Case("organizations.1.release_ports", {"peer0": 15033}, RUN_ONLY, given=ADOPTED),
    Case("organizations.1.subject", "O=Other,L=Paris,C=FR", REFUSED),
    Case("organizations.1.subject", "O=Carrier,L=51.50/-0.13/London,C=GB", RUN_ONLY),
    Case("organizations.0.fabric.orderers", 3, TakesEffect("Pod", "orderer3")),
    Case("organizations.1.fabric.orderers", 1, TakesEffect("Pod", "orderer-carrier-1")),
    Case("organizations.1.fabric.peers", 2, TakesEffect("Pod", "peer1")),
    Case("organizations.1.fabric.cli", True, TakesEffect("Pod", "peer0-cli")),
    Case("organizations.1.fabric.console", True, TakesEffect("Pod", "fabric-console")),
    Case("organizations.1.fabric.users.1", {"name": "robert"}, TakesEffect("Release", "robert")),
    Case("organizations.1.fabric.users.1", {"name": "robert"}, REFUSED, given=ADOPTED),
    Case("organizations.1.fabric", ..., REFUSED),
    Case("organizations.1.fabric.msp_id", "Org2MSP", REFUSED),
    Case("organizations.1.fabric.msp_id", "carrierMSP", RUN_ONLY),
    Case("organizations.1.fabric.users.0.name", "alicia", REFUSED),
    Case("organizations.1.fabric.users.0.attributes", {"role": "reader"}, REFUSED),
    Case("organizations.1.fabric.users.0.attributes", {"role": "reader"}, REFUSED, given=ADOPTED),
    Case("organizations.1.fabric.ca_admin", {"env": "NEW"}, TakesEffect("Pod", "fabric-ca-admin")),
    Case("organizations.1.fabric.ca_admin", {"env": "NEW"}, REFUSED, given=OPEN),
    Case("access", "members", TakesEffect("Ingress", "/metrics", is_gone=True), given=PUBLIC),
    Case("exposure.rpc", "none", REFUSED),
    Case("exposure.rpc_token", {"env": "A"}, REFUSED),
    Case("vault.auth_delegator", "existing", TakesEffect("ClusterRoleBinding", "auth-delegator", is_gone=True), given=VAULT),
    Case("vault.ca", {"file": "ca.pem"}, TakesEffect("Pod", "vault-ca"), given=VAULT),
    Case("pods.database_resources.limits.memory", "2345Mi", TakesEffect("Pod", "2345Mi")),
    Case("pods.database_volume", "33Gi", TakesEffect("StatefulSet", "33Gi")),
    Case("pods.disruption_budget", False, TakesEffect("PodDisruptionBudget", "selector", is_gone=True), given=(("organizations.0.fabric.orderers", 3),)),
    *list_pod_cases("pods.roles.peer", "role", "222m"),
    Case("pods.roles.peer.database_resources.requests.cpu", "333m", TakesEffect("Pod", "333m")),
    Case("pods.roles.peer.database_volume", "33Gi", TakesEffect("StatefulSet", "33Gi")),
    Case("pods.roles.peer.env", {"CORE_CHAINCODE_EXECUTETIMEOUT": "90s"}, TakesEffect("Pod", "EXECUTETIMEOUT")),
    Case(f"{CODE}.env", {"ASSETS_MODE": "fast"}, TakesEffect("Pod", "ASSETS_MODE")),
    Case("pods.roles.peer.values", {"peer": {"logLevel": "debug"}}, TakesEffect("Release", '"debug"')),
]  # fmt: skip

CASES = {"besu": [*SURROUNDINGS, *SHARED, *BESU_CASES], "fabric": [*SHARED, *FABRIC_CASES]}

NEW_IP = "192.0.2.7"
STATED_IP = (("clusters.1.public_ip", "192.0.2.1"),)
STATED_GATEWAY = (("clusters.1.existing_gateway", {"namespace": "edge", "service": "door", "address": "192.0.2.1"}),)
CORDA_PASSWORD = (("platform.password", {"env": "A"}),)
APPS = {"jars": ["https://example.test/bonds.jar"], "username": {"env": "A"}, "password": {"env": "B"}}

CORDA_CASES = [
    Case("platform.version", "4.11", TakesEffect("Release", "4.11")),
    Case("platform.validating", False, REFUSED),
    Case("platform.password", {"env": "A"}, REFUSED),
    Case("platform.password", {"env": "B"}, REFUSED, given=CORDA_PASSWORD),
    Case("platform.cordapps", APPS, TakesEffect("Release", "bonds.jar")),
    Case("organizations.1.corda.nodes", 0, REFUSED),
    Case("organizations.1.subject", "O=Other,L=Paris,C=FR", REFUSED),
    Case("gateway.p2p_ports", "16010-16050", TakesEffect("Service", "16010")),
]

#: the other ledgers' own fields, and the shared ones that they store; the bases are those in `documents`
OTHER_CASES = {
    "quorum": [
        Case("platform.version", "24.4.0", TakesEffect("Pod", "quorum:24.4.0")),
        Case("platform.consensus", "ibft", REFUSED),
        Case("platform.chain_id", 7, REFUSED),
        Case("platform.network_id", 7, REFUSED),
        Case("platform.block_period", 2, REFUSED),
        Case("platform.transaction_manager", "tessera", REFUSED),
        Case("platform.account_password", {"env": "B"}, REFUSED, given=PASSWORD),
        Case("organizations.0.quorum.validators", 5, TakesEffect("Pod", "validator-4"), is_one_way=True),
        Case("organizations.1.quorum.members", 0, REFUSED),
        Case("gateway.p2p_ports", "16010-16050", REFUSED),
    ],
    "indy": [
        Case("platform.version", "1.12.1", TakesEffect("Pod", "indy-node:1.12.1")),
        Case("organizations.1.indy.stewards", 5, REFUSED),
        Case("organizations.1.indy.endorser", False, REFUSED),
        Case("organizations.1.indy.trustee", True, REFUSED),
        Case("organizations.1.indy.trustee", False, REFUSED, given=(("organizations.1.indy.trustee", True),)),
        Case("clusters.0.public_ip", NEW_IP, RUN_ONLY),  # it has no stewards
        Case("clusters.1.public_ip", NEW_IP, REFUSED),
        Case("clusters.1.public_ip", NEW_IP, REFUSED, given=STATED_IP),
        Case("clusters.1.public_ip", ..., REFUSED, given=STATED_IP),
        Case("clusters.1.gateway_address", NEW_IP, REFUSED),
        Case("clusters.1.existing_gateway.address", NEW_IP, REFUSED, given=STATED_GATEWAY),
        Case("gateway.p2p_ports", "16010-16050", REFUSED),
        Case("gateway.p2p_ports", "15010-15020", RUN_ONLY),
    ],
    "corda": [
        *CORDA_CASES,
        Case("organizations.0.corda.notaries", 1, REFUSED, given=(("organizations.0.corda.notaries", 2),)),
    ],
    "corda-enterprise": [
        *CORDA_CASES,
        Case("platform.cenm_version", "1.6.7", TakesEffect("Release", "1.6.7")),
        Case("platform.images", "own.example.test", TakesEffect("Release", "own.example.test")),
        Case("organizations.0.corda.notaries", 2, REFUSED),
    ],
    "substrate": [
        Case("platform.version", "v4.4.0", TakesEffect("Pod", "v4.4.0")),
        Case("platform.chain", "other", REFUSED),
        Case("organizations.1.substrate.validators", 3, REFUSED),
        Case("organizations.1.substrate.members", 2, REFUSED),
        Case("organizations.0.substrate.ipfs", 3, TakesEffect("Pod", "ipfs-node-oem-3")),
        Case("gateway.p2p_ports", "16010-16050", TakesEffect("Service", "16010")),
    ],
}
