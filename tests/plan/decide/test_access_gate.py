"""A deployment is refused if it leaves an unchosen way in, and needs consent to widen access."""

import pytest

from bevel_tui.network.access.ways import list_unchosen_ways
from bevel_tui.network.changes.running_access import list_running_presets
from bevel_tui.network.defaults import assume_running
from bevel_tui.network.model import Network
from bevel_tui.network.ownership import seen_by
from bevel_tui.records.errors import ExitCode
from tests.laws.cluster_model import ClusterModel
from tests.marks import repeated

RANGES = {"source_ranges": ["203.0.113.0/24"]}
PERMISSIONS = "BESU_PERMISSIONS_NODES_CONTRACT_ENABLED"
WITH_PERMISSIONS = {"version": "25.1.0"}


def write(ledger="besu", members=1, settings=None, **fields):
    return Network.model_validate(
        {
            "apiVersion": "bevel-tui/v1",
            "kind": "Network",
            "name": "trade",
            "defaults": 2026,
            "platform": {"type": ledger, "chain_id": 7001, **(settings or {})},
            "gateway": {"type": "haproxy"},
            "clusters": [
                {"name": name, "context": name, "domain": f"{name}.example.test"} for name in ("east", "west")
            ],
            "organizations": [
                {"name": "maker", "cluster": "east", ledger: {"validators": 4, "members": 0}},
                {"name": "carrier", "cluster": "west", ledger: {"members": members}},
            ],
            **fields,
        }
    )


def set_env(name, value="true"):
    return {"roles": {"member": {"env": {name: value}}}}


def deploy(network, **options):
    model = ClusterModel()
    model.deploy(network, **options).enforce()
    return model


def list_refused(proposal):
    return {refusal.effect.code for refusal in proposal.refusals}


def test_a_new_network_is_refused_with_the_line_that_it_lacks():
    error = ClusterModel().propose(write("quorum")).error
    assert error.exit_code == ExitCode.USAGE
    assert "`exposure: {source_ranges: [CIDR, ...]}`" in str(error.remedy)
    assert ClusterModel().propose(write("quorum"), allowed=("access",)).error is not None
    assert ClusterModel().propose(write("quorum", exposure=RANGES)).error is None
    assert ClusterModel().propose(write("quorum", access="public")).error is None


@pytest.mark.parametrize("ledger", ["besu", "quorum"])
def test_only_an_edit_of_an_older_open_network_has_to_choose(ledger):
    model = deploy(assume_running(write(ledger)))
    for command in ("deploy", "destroy", "operate", "back-up", "check"):
        assert model.propose(write(ledger), command).error is None
    assert list_refused(model.propose(write(ledger, members=2))) == {"access-unchosen"}
    public = model.propose(write(ledger, access="public"))
    assert (public.error, [step.id for step in public.changes.steps if step.organization]) == (None, [])
    assert model.propose(write(ledger, members=2, access="members", exposure=RANGES)).error is None


@pytest.mark.parametrize(
    ("before", "after"),
    [
        (write(), write(access="public")),
        (write(exposure=RANGES), write(exposure={"source_ranges": []})),
        (write(exposure=RANGES), write(exposure={"rpc": "public"})),
        (write(), write(pods=set_env("BESU_GRAPHQL_HTTP_ENABLED"))),
        (write(settings=WITH_PERMISSIONS, pods=set_env(PERMISSIONS)), write()),
        repeated(
            write(settings=WITH_PERMISSIONS, pods=set_env(PERMISSIONS)), write(pods=set_env(PERMISSIONS, "false"))
        ),
        (
            write(settings=WITH_PERMISSIONS, pods=set_env(PERMISSIONS)),
            write(settings={"version": "26.10.2"}, pods=set_env(PERMISSIONS)),
        ),
    ],
)
def test_widening_needs_one_consent(before, after):
    model = deploy(before)
    assert list_refused(model.propose(after)) == {"access-widens"}
    assert list_refused(model.propose(seen_by(after, ["carrier"]))) >= {"access-widens"}
    model.deploy(after, allowed=("access",)).enforce()
    assert model.propose(after).error is None


def test_a_new_node_and_an_omitted_restriction_need_no_consent():
    assert deploy(write(exposure=RANGES)).propose(write(members=2)).error is None


@pytest.mark.parametrize(("apis", "refused"), [("ETH,NET,debug", set()), ("ETH,NET,DEBUG,MINER", {"access-widens"})])
def test_only_a_further_administration_api_needs_consent(apis, refused):
    model = deploy(write(pods=set_env("BESU_RPC_WS_API", "ETH,NET,ADMIN,DEBUG")), allowed=("access",))
    assert list_refused(model.propose(write(pods=set_env("BESU_RPC_WS_API", apis)))) == refused


def test_dropping_the_stricter_setting_of_a_cluster_needs_consent():
    after = write(pods=set_env("BESU_RPC_WS_API", "ETH,ADMIN"))
    tree = after.model_dump(exclude_unset=True, by_alias=True)
    tree["organizations"][0]["besu"]["members"] = 1
    after = Network.model_validate(tree)
    tree["clusters"][1]["pods"] = set_env("BESU_RPC_WS_API", "ETH")
    model = deploy(Network.model_validate(tree), allowed=("access",))
    assert list_refused(model.propose(after)) == {"access-widens"}


def test_an_interrupted_closing_is_neither_closed_nor_undone_by_the_old_preset():
    model = deploy(assume_running(write()))
    model.store_first_record(model.propose(write(access="members")))
    resumed = model.propose(write(access="members"))
    assert resumed.error is None
    assert [bool(list_unchosen_ways(each)) for each in list_running_presets(resumed.former_state)] == [False, True]
    undone = model.propose(write())
    assert list_refused(undone) == {"access-widens"}
    assert undone.refusals[-1].effect.reason == (
        "compared with the unfinished deployment, the allowlist is off: any node that reaches a p2p port can connect "
        "and read the ledger"
    )


@pytest.mark.parametrize("loss", ["nothing", "records"])
def test_an_older_open_network_resumes_without_choosing(loss):
    model = deploy(assume_running(write("quorum")))
    model.stop(write("quorum"))
    if loss == "records":
        for context in ("east", "west"):
            model.delete_records(context)
    assert "access-unchosen" not in list_refused(model.propose(write("quorum")))


def test_an_older_open_network_is_restored_without_choosing():
    model = deploy(assume_running(write("quorum")))
    for context in ("east", "west"):
        model.cluster_by_context[context] = f"new-{context}"
        model.restore(write("quorum"), context, context)
    proposal = model.propose(write("quorum"))
    assert (proposal.network.access, list_refused(proposal) & {"access-unchosen", "access-widens"}) == (None, set())
