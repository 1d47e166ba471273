"""Pasting other companies' rows into the founder's answers, and the file that comes of them."""

import copy
import json
import textwrap
from dataclasses import replace

import pytest

from bevel_tui.network.consortium.signatures import SigningKey
from bevel_tui.network.consortium.terms import read_terms
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.load import parse
from bevel_tui.network.wizard import questions, shared_preset
from bevel_tui.network.wizard.answers import RECORDS_CHOICE, Draft
from bevel_tui.network.wizard.member_rows import MemberRow, add_rows, describe_key_place, make_row
from bevel_tui.records.errors import BevelError
from bevel_tui.views.review.review_rows import ReviewTable

KEYS = [SigningKey.generate().public_keys[0] for _ in range(3)]
ROW = MemberRow("trade", "besu", "globex", "prod", "globex.example.org", KEYS[0].split()[1])
OTHER_KEY = KEYS[1].split()[1]


def found(ledger="besu"):
    draft = Draft()
    draft.pick(["acme-prod"])
    draft.set(("name",), "trade")
    draft.set(("platform", "type"), ledger)
    return draft


def complete(ledger="besu"):
    draft = found(ledger)
    add_rows(draft, replace(ROW, ledger=ledger).format())
    draft.set(("clusters", 0, "domain"), "acme.example.com")
    draft.set(("consortium", "exchange", "git"), "git@git.example.com:trade/exchange.git")
    draft.set(("organizations", 0, "signing_key"), KEYS[2])
    return draft


def test_a_row_replaces_the_second_proposed_organization_and_adds_the_exchange():
    draft = found()
    quoted = textwrap.indent(textwrap.fill(ROW.format(), 40, break_long_words=False, break_on_hyphens=False), "> ")
    remark = add_rows(draft, f"Hello,\n{quoted}\nRegards")
    assert remark == "Added globex. To reach each other, the clusters now get HAProxy Ingress."
    assert (draft.list_names("organizations"), draft.contexts) == (["acme", "globex"], ("acme-prod",))
    assert [step.id for step in questions.list_steps(draft)][3:] == ["names", "exchange", "access", "review"]
    assert {problem.code for problem in draft.evaluate().errors} == {"domain-missing", "exchange-missing"}


@pytest.mark.parametrize(("companies", "orderers"), [(2, [2, 1]), (3, [1, 1, 1]), (4, [2, 1, 1, 1])])
def test_every_company_gets_an_orderer(companies, orderers):
    draft = complete("fabric")
    for name in ("bank", "mill")[: companies - 2]:
        key = SigningKey.generate().public_keys[0].split()[1]
        add_rows(draft, MemberRow("trade", "fabric", name, name, f"{name}.example.org", key).format())
    assert [one.fabric.orderers for one in draft.evaluate().network.organizations] == orderers


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("hello", "This is not a member's row."),
        (ROW.format()[:-5], "The signing key in this row is damaged."),
        (ROW.format().partition(" domain")[0], "This row has no domain or key."),
        (replace(ROW, domain="a_b").format(), "The domain in this row is damaged."),
        (replace(ROW, key=OTHER_KEY).format(), "The table already has globex, with another key."),
        (replace(ROW, organization="bank").format(), "The row of bank has the key of another organization."),
        (replace(ROW, organization="bank", network="pay").format(), "The row of bank is for network pay."),
        (
            replace(ROW, organization="bank", key=OTHER_KEY).format()
            + " "
            + replace(ROW, organization="mint", ledger="fabric").format(),
            "The row of mint is for fabric, but you have chosen besu.",
        ),
    ],
    ids=["other-text", "cut-key", "cut-row", "domain", "second-key", "same-key", "network", "one-of-two"],
)
def test_a_bad_row_changes_nothing(text, message):
    draft = complete()
    before = copy.deepcopy(draft.export())
    with pytest.raises(BevelError) as refusal:
        add_rows(draft, text)
    assert (refusal.value.message, draft.export()) == (message, before)


def test_a_row_survives_repetition_another_context_and_a_restart():
    draft = complete()
    before = draft.document()
    add_rows(draft, ROW.format())
    for contexts in ([], ["oslo", "acme-prod"], ["acme-prod"]):
        draft.pick(contexts)
    restored = Draft()
    restored.restore(json.loads(json.dumps(draft.export())))
    assert restored.document() == before


def test_removing_the_last_company_leaves_an_ordinary_network():
    draft = complete()
    draft.remove_organization(1)
    network = draft.evaluate().network
    assert (network.consortium, [one.name for one in network.clusters]) == (None, ["acme-prod"])
    assert [(one.managed, one.signing_key) for one in network.organizations] == [(True, None)] * 2


def test_a_relative_exchange_is_refused():
    draft = complete()
    draft.set(("consortium", "exchange", "git"), "exchange.git")
    assert [questions.section_of(problem, draft).id for problem in draft.evaluate().errors] == ["exchange"]


@pytest.mark.parametrize("ledger", ["besu", "fabric"])
def test_the_member_gets_the_founders_terms_with_its_own_settings(ledger):
    founder = complete(ledger)
    founder.set(("clusters", 0, "storage", "class"), "acme-fast")
    founder.set(RECORDS_CHOICE, "external-dns")
    text = shared_preset.dump_shared(founder.evaluate().network)
    assert not any(word in text for word in ("context", "managed", "acme-fast", "external-dns"))
    shared = parse(text)
    assert shared_preset.needs_operator(shared)
    member = Draft()
    member.is_joining = True
    member.pick(["globex-eu"])
    member.set(RECORDS_CHOICE, "skip")
    member.set(("organizations", 0, "signing_key"), ROW.signing_key)
    assert shared_preset.find_member(shared, member) == "globex"
    own = Draft.of(shared_preset.make_own_copy(shared, "globex", "globex-eu", member))
    network = own.evaluate().network
    assert (own.contexts, network.dns.mode) == (("globex-eu",), "skip")
    assert [one.managed for one in network.organizations] == [False, True]
    assert read_terms(resolve_defaults(network)) == read_terms(resolve_defaults(founder.evaluate().network))
    assert "file" not in {row.group for row in ReviewTable(own, None).rows}


def test_a_renamed_member_has_no_row_until_it_has_a_key_in_its_new_namespace():
    draft = found()
    draft.is_joining = True
    draft.set(("organizations", 0, "signing_key"), ROW.signing_key)
    draft.key_place = describe_key_place(draft)
    draft.set(("clusters", 0, "domain"), "acme.example.com")
    assert make_row(draft) == MemberRow("trade", "besu", "acme", "acme-prod", "acme.example.com", ROW.key)
    draft.set(("organizations", 0, "name"), "bank")
    assert make_row(draft) is None
