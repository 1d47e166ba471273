"""Which identity a deployment records, and when the ledger in the clusters may not be the one that the user means."""

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.identity.choose_identity import describe_ledger, find_identity, replaces_ledger
from bevel_tui.plan.decide.identity.expected_ledger import list_mixed_ledgers, list_unexpected_ledgers
from bevel_tui.plan.observed import fingerprints, ledger_identity
from bevel_tui.plan.observed.ledger_identity import DeployedLedger, LedgerIdentity, format_identity
from bevel_tui.plan.observed.stored_records import founding_ref, inventory_ref
from bevel_tui.records.labels import RESTORED
from tests.plan.decide.small_networks import CLAIM, EditableModel, add_gamma, deploy, list_refused, make_preset
from tests.platforms.besu.partners import make_settings

BESU = make_preset()
DAY = 86400
FIRST = LedgerIdentity("first", DAY, is_original=True)
SECOND = LedgerIdentity("second", 2 * DAY, is_original=True)
SUCCESSOR = replace(SECOND, replaces=("first",))
RECORD = founding_ref("trade")


def record_identities(*identities, preset=BESU):
    """Return a running network whose clusters have recorded these identities. None is from an earlier version."""
    model = deploy(preset)
    model.time = 10 * DAY
    for cluster, identity in zip(preset.clusters, identities, strict=True):
        model.edit_record(format_identity(identity) or {ledger_identity.KEY: None}, [cluster.name])
    return model


def annotate(model, context, refs, **metadata):
    for ref in refs:
        model.put(context, ref.kind, ref.name, ref.namespace, metadata=metadata)
    return model


def mark_restored(model, context, day=1):
    annotations = {RESTORED: f"2026-01-0{day}T00:00:00Z"}
    return annotate(model, context, [RECORD, inventory_ref("trade")], annotations=annotations)


def choose(model, preset=BESU, **options):
    return model.propose(preset, new_ledger_id="new", **options).new_identity


def test_an_identity_is_original_only_if_this_run_creates_the_genesis():
    joining = make_preset(("platform", make_settings()), ("organizations.0.besu", {"validators": 0, "members": 1}))
    assert choose(EditableModel()) == LedgerIdentity("new", 0, is_original=True)
    assert not choose(EditableModel(), joining).is_original
    assert not EditableModel().propose_alone(BESU, "beta").new_identity.is_original
    assert not choose(deploy(BESU).lose_records()).is_original


def test_a_running_ledger_without_an_identity_is_as_old_as_its_first_record():
    model = record_identities(None, None)
    annotate(model, "east", [RECORD], creationTimestamp="1970-01-06T00:00:00Z")
    annotate(model, "west", [RECORD], creationTimestamp="1970-01-04T00:00:00Z")
    assert choose(model) == LedgerIdentity("new", 3 * DAY)
    assert model.evaluate(describe_ledger, BESU) == "This ledger has no ID yet, and is at least 7 days old."


def test_only_an_original_identity_knows_the_ledgers_age():
    adopted = record_identities(replace(FIRST, is_original=False), None)
    adopted.delete_records("west")
    assert [
        model.evaluate(describe_ledger, BESU) for model in (record_identities(FIRST, FIRST), adopted, EditableModel())
    ] == [
        "This is ledger first, which is 9 days old.",
        "This is ledger first, which is at least 9 days old.",
        "",
    ]


@pytest.mark.parametrize(
    ("recorded", "replaced"),
    [(replace(SUCCESSOR, aliases=("alias",)), ("alias", "second", "first")), (None, ())],
    ids=["recorded", "unrecorded"],
)
def test_a_new_ledger_remembers_every_id_of_those_that_it_replaces(recorded, replaced):
    model, edited = record_identities(recorded, recorded), make_preset(("platform.chain_id", 7002))
    assert choose(model, edited, allowed=("genesis",)) == LedgerIdentity("new", 10 * DAY, True, replaces=replaced)


def test_a_ledger_is_only_replaced_with_consent_and_a_reason():
    intact, emptied = deploy(BESU), deploy(BESU)
    emptied.stop(BESU)
    emptied.lose("east", "alpha-bes", CLAIM)
    models = (intact, emptied, EditableModel())
    assert [replaces_ledger(model.propose(BESU, allowed=("genesis",))) for model in models] == [False, True, False]
    assert not replaces_ledger(emptied.propose(BESU))
    assert choose(record_identities(FIRST, FIRST), allowed=("genesis",)) == FIRST


def test_a_restored_identity_only_counts_if_no_deployment_has_recorded_one():
    assert mark_restored(record_identities(SECOND, FIRST), "west").evaluate(find_identity, BESU) == SECOND
    both_restored = mark_restored(mark_restored(record_identities(FIRST, None), "east"), "west", day=2)
    assert both_restored.evaluate(find_identity, BESU) == FIRST


def list_mixed(model, preset=BESU):
    return [(effect.subject, effect.words["selection"]) for effect in list_mixed_ledgers(model.propose(preset, "read"))]


def replace_keys(model, context):
    recorded = fingerprints.read_recorded(model.objects_in(context)[RECORD]["data"])
    text = model.objects_in(context)[RECORD]["data"][fingerprints.KEY]
    for digest in {digest for keys in recorded.values() for digest in keys.values()}:
        text = text.replace(f'"{digest}"', '"other"')
    return model.edit_record({fingerprints.KEY: text}, [context])


@pytest.mark.parametrize(
    ("east", "west", "has_other_keys", "is_mixed"),
    [
        (FIRST, SECOND, False, True),
        (FIRST, replace(SECOND, is_original=False), False, False),
        (FIRST, replace(SECOND, is_original=False), True, True),
        (FIRST, FIRST, True, False),
        (FIRST, SUCCESSOR, True, False),
        (SUCCESSOR, FIRST, True, False),
        (None, FIRST, True, False),
        (FIRST, None, True, False),
    ],
    ids=[
        "two-originals",
        "two-operators",
        "other-keys",
        "same",
        "replaced",
        "replacing",
        "no-first-id",
        "no-second-id",
    ],
)
def test_two_clusters_have_two_ledgers_only_if_their_identities_or_keys_prove_it(east, west, has_other_keys, is_mixed):
    model = record_identities(east, west)
    mixed = [("context east has ledger first, but context west has ledger second", "--as beta")]
    assert list_mixed(replace_keys(model, "west") if has_other_keys else model) == mixed * is_mixed


@pytest.mark.parametrize("context", ["east", "west"])
def test_restored_records_and_those_without_keys_are_no_second_ledger(context):
    assert list_mixed(mark_restored(record_identities(FIRST, SECOND), context)) == []
    unfinished = EditableModel().begin(BESU).objects_in(context)[RECORD]["data"] | format_identity(
        LedgerIdentity("third", 0, True)
    )
    model = record_identities(FIRST, FIRST)
    model.put(context, RECORD.kind, RECORD.name, RECORD.namespace, data=unfinished)
    assert list_mixed(model) == []


def test_only_the_cluster_that_differs_from_the_first_is_blamed():
    preset = make_preset(*add_gamma(members=1))
    model = record_identities(FIRST, SECOND, FIRST, preset=preset)
    assert [selection for _, selection in list_mixed(model, preset)] == ["--as beta"]


HERE = DeployedLedger("trade", "/trade.yaml", "east", "east", "east", (), False, "first")
ELSEWHERE = replace(HERE, uid="production", ledger_id="second")
UNEXPECTED = (
    "ledger-unexpected",
    "context east has ledger first, but /trade.yaml has deployed ledger second elsewhere",
)
AMBIGUOUS = (
    "ledger-ambiguous",
    "context east has ledger first, and in your kubeconfig, context production has ledger second",
)
MEMORIES = {
    "this-ledger": ("/trade.yaml", [HERE], None),
    "moved-by-a-colleague": ("/trade.yaml", [replace(HERE, uid="former")], None),
    "replaced-by-a-colleague": ("/trade.yaml", [replace(HERE, ledger_id="second")], None),
    "another-ledger": ("/trade.yaml", [ELSEWHERE], UNEXPECTED),
    "this-one-from-another-file": ("/trade.yaml", [ELSEWHERE, replace(HERE, file="/other.yaml")], UNEXPECTED),
    "this-one-from-the-screens": ("/trade.yaml", [replace(ELSEWHERE, context="other"), replace(HERE, file="")], None),
    "another-files-ledger": ("/trade.yaml", [replace(ELSEWHERE, file="/other.yaml")], None),
    "in-the-sandbox": ("/trade.yaml", [replace(ELSEWHERE, is_simulated=True)], None),
    "both-under-one-context": ("/trade.yaml", [HERE, ELSEWHERE], AMBIGUOUS),
    "the-other-is-gone": ("/trade.yaml", [HERE, replace(ELSEWHERE, ledger_id="gone")], None),
    "one-of-the-others-is-left": ("", [replace(ELSEWHERE, ledger_id="gone"), ELSEWHERE], AMBIGUOUS),
    "unknown-file": ("", [replace(ELSEWHERE, file="")], AMBIGUOUS),
}


def remember(file, entries):
    return {"preset_file": file, "deployed_ledgers": tuple(entries)}


@pytest.mark.parametrize(("file", "entries", "doubt"), MEMORIES.values(), ids=MEMORIES)
def test_a_ledger_is_in_doubt_if_this_machine_has_deployed_the_preset_elsewhere(file, entries, doubt):
    model = record_identities(FIRST, FIRST)
    model.objects["production"] = record_identities(SECOND, SECOND).objects["east"]
    model.responding = ("east", "empty", "production")
    effects = list_unexpected_ledgers(model.propose(BESU, "read", **remember(file, entries)))
    assert [(effect.code, effect.subject) for effect in effects] == ([doubt] if doubt else [])


@pytest.mark.parametrize(("identity", "consent"), [(FIRST, "ledger/first"), (None, "ledger/unknown")])
def test_only_deleting_a_doubtful_ledger_needs_its_id(identity, consent):
    model, memory = record_identities(identity, identity), remember("/trade.yaml", [ELSEWHERE])
    refused = [("ledger-unexpected", consent)]
    purge = model.propose(BESU, "destroy", purge=True, **memory)

    assert (list_refused(purge), purge.removed) == (refused, ())
    assert model.propose(BESU, "destroy", purge=True, allowed=(consent,), **memory).removed
    assert (
        list_refused(model.propose(make_preset(("platform.chain_id", 7002)), allowed=("genesis",), **memory)) == refused
    )
    assert list_refused(model.propose(BESU, "destroy", **memory)) == list_refused(model.propose(BESU, **memory)) == []


@pytest.mark.parametrize(
    ("lost", "count"), [([RECORD], 1), ([inventory_ref("trade")], 1), ([RECORD, inventory_ref("trade")], 0)]
)
def test_a_cluster_with_either_record_has_a_ledger_to_doubt(lost, count):
    model = record_identities(FIRST, FIRST)
    model.delete_objects("east", lambda ref: ref in lost)
    assert len(list_unexpected_ledgers(model.propose(BESU, "read", **remember("/trade.yaml", [ELSEWHERE])))) == count
