"""Renewing self-signed certificates: signing, Vault, the copies, and the order in which their readers restart."""

import re
import time

import pytest

from bevel_tui.clusters.nodes.node_stops import StopReport
from bevel_tui.clusters.operation import StopSignal
from bevel_tui.plan.observed.organization_certificates import read_expiry
from bevel_tui.platforms.common.certificates import vault_job
from bevel_tui.platforms.common.certificates.enrolment_records import (
    BEFORE,
    compute_fingerprint,
    parse_certificate,
    read_dns_names,
    subject_values,
)
from bevel_tui.platforms.common.renewal.self_signed import certificates_in
from bevel_tui.records.errors import Code
from bevel_tui.renewal import self_signed
from tests.renewal.memory_ledger import (
    DAY,
    MemoryLedger,
    collect,
    make_corda_pair,
    make_database_values,
    make_tessera_pair,
)

pytestmark = pytest.mark.looptime

NMS = "alpha/nms-tls-certs"
SERVICE = "alpha/corda-network-service-alpha-nms"
NOTARY = "alpha/corda-node-notary-alpha-1"
BETAS_NODE = "beta/corda-node-node-beta-1"
GAMMAS_NODE = "gamma/corda-node-node-gamma-1"
DATABASE = "alpha-mongodb:27017"
MANAGERS = ("member-alpha-1.east.example.test", "member-alpha-2.east.example.test")


@pytest.fixture
def corda(monkeypatch):
    ledger = MemoryLedger("corda").attach(monkeypatch)
    ledger.write(NMS, make_corda_pair())
    return ledger


@pytest.fixture
def besu(monkeypatch):
    return MemoryLedger("besu").attach(monkeypatch)


def read_common_name(pem):
    return subject_values(parse_certificate(pem), "CN")[0]


async def test_a_certificate_gets_its_lifetime_again_with_the_same_key_and_name(corda):
    old = corda.read(NMS)
    assert await corda.execute() == ([f"enrolled {NMS}", f"renewed {NMS}"], None)
    assert corda.journal == [f"sign {NMS}"]

    new = corda.read(NMS)
    assert new == old | {"tls.crt": new["tls.crt"]}
    before, after = parse_certificate(old["tls.crt"]), parse_certificate(new["tls.crt"])
    assert (after.public_key(), after.subject) == (before.public_key(), before.subject)
    assert round((read_expiry(new["tls.crt"]) - time.time()) / DAY) == 365
    assert after.not_valid_before_utc.timestamp() < time.time() - 290  # a client's clock may be behind


async def test_nothing_happens_if_nothing_is_due(besu):
    assert (await besu.execute(), besu.journal) == (([], None), [])


async def test_a_resumed_run_signs_nothing_and_finishes_the_copies(corda):
    old, new = corda.read(NMS)["tls.crt"], make_corda_pair(300)
    corda.write(NMS, new | {"tls.crt" + BEFORE: old})
    corda.write("beta/nms-tls-certs", {"tls.crt": old})

    await corda.execute()
    assert (corda.journal, corda.read(NMS)) == ([], new)
    assert corda.read("beta/nms-tls-certs") == {"tls.crt": new["tls.crt"].strip()}


async def test_copies_are_replaced_in_the_namespaces_of_managed_organizations(corda):
    old = corda.read(NMS)["tls.crt"]
    for path in ("alpha/copy", "beta/nms-tls-certs", "gamma/nms-tls-certs"):
        corda.write(path, {"tls.crt": old})
    corda.clusters["west"].add("ConfigMap", "beta-ns", "trust", data={"nms.crt": old.decode()})
    corda.select("alpha", "beta")

    await corda.execute()
    new = corda.read(NMS)["tls.crt"].strip()
    copies = [corda.read(path)["tls.crt"] for path in ("alpha/copy", "beta/nms-tls-certs", "gamma/nms-tls-certs")]
    assert copies == [new, new, old]
    assert corda.find("ConfigMap", "beta/trust").data == {"nms.crt": new.decode()}


async def test_the_old_certificate_stays_in_its_secret_if_a_reader_does_not_start(corda):
    old = corda.read(NMS)["tls.crt"]
    corda.mount(SERVICE, "nms-tls-certs")
    corda.failed_starts[SERVICE] = 1
    reports, error = await corda.execute()
    assert (reports, error.code) == ([f"enrolled {NMS}"], Code.STEP_FAILED)
    assert corda.read(NMS)["tls.crt" + BEFORE] == old.strip()


async def test_readers_restart_in_their_turns_beginning_with_the_owner_and_those_that_are_down(corda):
    corda.write(NMS, make_corda_pair(300))
    corda.write("gamma/node-tls-certs", make_corda_pair())
    for reader in (SERVICE, NOTARY, GAMMAS_NODE):
        corda.mount(reader, "unrelated", "node-tls-certs")
    corda.mount(BETAS_NODE, "unrelated")
    corda.set_ready(NOTARY, False)

    reports, _ = await corda.execute()
    restarts = [f"restarted {reader}" for reader in (GAMMAS_NODE, NOTARY, SERVICE)]
    assert reports == ["enrolled gamma/node-tls-certs", *restarts, "renewed gamma/node-tls-certs"]
    assert corda.list_events("turn", "mark", "restart", "end") == [
        "turn gamma/node-gamma-1",
        "mark gamma/node-gamma-1",
        f"restart {GAMMAS_NODE}",
        "end gamma/node-gamma-1",
        "turn alpha/notary-alpha-1",
        f"restart {NOTARY}",
        "end alpha/notary-alpha-1",
        "mark alpha/alpha",
        f"restart {SERVICE}",
    ]


async def test_waits_are_reported_at_once_and_remarks_with_the_restart(corda):
    corda.mount(NOTARY, "nms-tls-certs")
    corda.stop_reports["alpha/notary-alpha-1"] = [StopReport("waits", "It waits."), StopReport("pauses", "It pauses.")]
    reports, _ = await corda.execute()
    assert reports[1:-1] == [f"due {NOTARY}: It waits.", f"restarted {NOTARY}: It pauses."]


async def test_only_a_node_whose_pause_the_user_has_accepted_skips_the_stop_rule(corda):
    for reader in (NOTARY, BETAS_NODE):
        corda.mount(reader, "nms-tls-certs")
    await corda.execute(unguarded_ids={"east/alpha-ns/notary-alpha-1"})
    assert corda.list_events("turn", "restart") == [
        f"restart {NOTARY}",
        "turn beta/node-beta-1",
        f"restart {BETAS_NODE}",
    ]


async def test_a_restart_is_reported_with_the_first_expiry_among_the_new_certificates(corda):
    corda.write("alpha/doorman-tls-certs", make_corda_pair(200) | {"tls.crt" + BEFORE: make_corda_pair()["tls.crt"]})
    corda.mount(SERVICE, "nms-tls-certs")
    reports = [one async for one in self_signed.renew(await corda.propose(), corda.connections, StopSignal())]
    ends = [report.ends for report in reports if report.state == "restarted"]
    assert ends == [read_expiry(corda.read("alpha/doorman-tls-certs")["tls.crt"])]


async def test_the_restarting_releases_are_those_of_the_managed_readers(corda):
    for reader in (SERVICE, BETAS_NODE, GAMMAS_NODE):
        corda.mount(reader, "nms-tls-certs")
    corda.select("alpha", "beta")
    step_ids = await self_signed.list_restarting_ids(await corda.propose(), corda.connections)
    assert step_ids == {"east/alpha-ns/alpha", "west/beta-ns/node-beta-1"}


async def test_nothing_is_signed_without_the_lease(corda):
    stop_signal = StopSignal()
    stop_signal.record_lost_lease("The Lease is lost.")
    reports, error = await corda.execute(stop_signal=stop_signal)
    assert (reports, error.code, corda.journal) == ([], Code.LEASE_HELD, [])


async def test_no_reader_restarts_after_the_lease_is_lost(corda):
    corda.mount(SERVICE, "nms-tls-certs")
    stop_signal = StopSignal()
    reports = self_signed.renew(await corda.propose(), corda.connections, stop_signal)
    await anext(reports)
    stop_signal.record_lost_lease("The Lease is lost.")
    later_reports, error = await collect(reports)
    assert (later_reports, error.code, corda.list_events("restart")) == ([], Code.LEASE_HELD, [])


@pytest.mark.parametrize("keys", [("mongodb.pem", "mongoCA.crt"), ("mongodb.pem",)])
async def test_the_database_keeps_its_key_and_must_serve_a_certificate_that_replaces_its_ca(corda, keys):
    corda.write(NMS, make_corda_pair(300))
    old = {key: value for key, value in make_database_values().items() if key in keys}
    corda.write("alpha/alpha-certs", old)

    assert await corda.execute() == (["enrolled alpha/alpha-certs", "renewed alpha/alpha-certs"], None)
    new = corda.read("alpha/alpha-certs")
    certificate = certificates_in(new["mongodb.pem"])
    assert certificate != certificates_in(old["mongodb.pem"])
    assert new == {key: value.replace(certificates_in(value), certificate) for key, value in old.items()}
    assert corda.arguments["shown-certificate"] == [[DATABASE, compute_fingerprint(certificate)]]


async def test_a_database_that_serves_another_certificate_leaves_the_renewal_unfinished(corda):
    corda.write(NMS, make_corda_pair(300))
    corda.write("alpha/alpha-certs", make_database_values())
    corda.refused = {DATABASE}
    _, error = await corda.execute()
    assert error.message == (
        f"{DATABASE} in namespace alpha-ns does not work with its new certificate: it presents another certificate"
    )
    assert corda.list_kept_certificates() == ["alpha/alpha-certs"]


@pytest.mark.parametrize(
    ("old_name", "host"),
    [
        pytest.param("tessera.example.test", "tessera.example.test", id="the chart's name"),
        pytest.param("tessera.202601311200", "tessera", id="an earlier time is replaced"),
        pytest.param("tessera.2026", "tessera.2026", id="a shorter number stays"),
        pytest.param("tessera.twelve-chars", "tessera.twelve-chars", id="a word of the same length stays"),
        pytest.param("t" * 64, "t" * 51, id="a long name is cut"),
    ],
)
async def test_tessera_gets_a_common_name_that_its_peers_have_not_pinned_and_all_hostnames(besu, old_name, host):
    besu.write("alpha/tls-tls-certs", make_tessera_pair(MANAGERS[:1], common_name=old_name))
    await besu.execute()
    new = besu.read("alpha/tls-tls-certs")["tls.crt"]
    assert re.fullmatch(re.escape(host) + r"\.20\d{10}", read_common_name(new))
    assert read_dns_names(new) == MANAGERS


@pytest.mark.parametrize("has_vault", [True, False])
async def test_with_vault_the_owners_transaction_managers_restart_to_read_the_certificate_there(besu, has_vault):
    old = make_tessera_pair(MANAGERS)
    besu.write("alpha/tls-tls-certs", old)
    for cluster in besu.clusters.values():
        for _, kind, namespace, name in list(cluster.objects):
            if kind == "StatefulSet" and "tessera" in name:
                labels = {"metadata": {"labels": {"app.kubernetes.io/name": "tessera-statefulset"}}}
                cluster.edit(kind, namespace, name, {"spec": {"template": labels}})
    if not has_vault:
        besu.network = besu.network.model_copy(update={"vault": None})

    await besu.execute()
    pair = (old["tls.crt"], besu.read("alpha/tls-tls-certs")["tls.crt"])
    tasks = [[vault_job.replacing_task("tlscerts", [pair])]]
    restarts = ["restart alpha/tessera-member-alpha-1", "restart alpha/tessera-member-alpha-2"]
    assert besu.arguments.get("vault-certificates", []) == (tasks if has_vault else [])
    assert besu.list_events("restart") == (restarts if has_vault else [])
