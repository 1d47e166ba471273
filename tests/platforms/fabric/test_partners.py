"""Outside organizations: their files, the rules for admitting and removing them, and the channels' real policies."""

from __future__ import annotations

import base64
import json
from dataclasses import replace

import pytest

from bevel_tui.network import rules
from bevel_tui.network.changes.change_rules import list_effects
from bevel_tui.network.ledger.services import list_services
from bevel_tui.platforms.common.permanent_facts import LedgerLists
from bevel_tui.platforms.fabric.definitions.ledger_messages import read_channel_policy
from bevel_tui.platforms.fabric.organization_file import OrganizationFile
from bevel_tui.platforms.fabric.partners.command_effects import refuse_expired_partners
from bevel_tui.platforms.fabric.settings import Fabric
from bevel_tui.reachability.protocols.protobuf import encode
from bevel_tui.records.errors import BevelError
from tests.platforms.fabric.partners import make_certificate, make_definition
from tests.platforms.fabric.records import assets, leaving, record_deployment, record_failed_deployment, releases
from tests.platforms.networks import fabric

JOINT_POLICY = "AND('aMSP.peer','BankMSP.peer')"


def parse(document):
    return OrganizationFile.parse(json.dumps(document), "bank.json")


def network(members, *, side="", definition=None, **platform):
    """Return a network whose channels `main` and `side` have these members, of which only bank is external."""
    names = [name for name in members.split() if name != "bank"]
    own = fabric(
        gateway={"type": "haproxy"},
        clusters=[{"name": "east", "context": "east", "domain": "east.example.test"}],
        organizations=[{"name": name, "cluster": "east", "fabric": {"orderers": int(name == "a")}} for name in names],
    )
    if "bank" in members:
        platform["external_organizations"] = [{"name": "bank", "definition": parse(definition or make_definition())}]
    channels = [
        {"name": name, "participants": text.split()} for name, text in (("main", members), ("side", side)) if text
    ]
    settings = Fabric.model_validate({"type": "fabric", "channels": channels, **platform}, strict=False)
    return own.model_copy(update={"platform": settings})


def with_ledger(state, members, *, bank=None, **lists):
    lists["Application"] = {f"{name}MSP": "" for name in members.split()}
    if "Bank" in members:
        lists["Application/BankMSP"] = parse(bank or make_definition()).msp.summarize()
    return replace(state, listed=LedgerLists({f"main/{name}": entries for name, entries in lists.items()}))


def list_refusals(state, wanted):
    return [(effect.code, effect.name) for effect in list_effects(state, wanted) if effect.is_guarded]


def list_updates(state, wanted):
    steps = releases(wanted, state.after(wanted)).values()
    return {(step.organization, step.release): step.values["update"] for step in steps if "update" in step.values}


def list_mutations(tree):
    """Yield copies of a JSON tree in which one value has been replaced."""
    yield from (None, -1, True, "{{ $(x) }}", [[]], {"x": 1})
    if isinstance(tree, dict | list):
        for key in tree if isinstance(tree, dict) else range(len(tree)):
            for value in list_mutations(tree[key]):
                changed = tree.copy()
                changed[key] = value
                yield changed


def test_untidy_certificates_and_unknown_fields_make_no_difference():
    untidy = b"subject=root\r\n" + base64.b64decode(make_certificate("root")).replace(b"\n", b"\r\n")
    file = parse(make_definition(root_certs=[base64.b64encode(untidy).decode()], comment="secret"))
    assert file == parse(make_definition()) == parse(file.document)
    assert list(file.build_group("peer:7051")["values"]) == ["MSP", "AnchorPeers"]


def test_a_wrong_value_anywhere_is_refused_or_cleaned():
    refusals = []
    for document in list_mutations(make_definition()):
        try:
            file = parse(document)
        except ValueError as error:
            refusals.append(str(error))
        else:
            assert parse(file.document) == file
    assert {text.split()[1] for text in refusals} == {"must", "is", "has", "describes"}


@pytest.mark.parametrize(
    ("fields", "reason"),
    [
        ({"signing_identity": {"private_signer": {}}}, "contains a private key"),
        ({"admins": [base64.b64encode(b"-----BEGIN EC PRIVATE KEY-----").decode()]}, "contains a private key"),
        ({"fabric_node_ous": None}, "has no administrator"),
        ({"admins": [make_certificate("stranger")]}, "none of its CAs issued"),
        ({"root_certs": [make_certificate("issuing", "root")], "intermediate_certs": []}, "not self-signed"),
        ({"admins": [make_certificate("root")]}, "CA certificate in `admins`"),
        ({"admins": [make_certificate("admin", "issuing", is_ca=False)], "fabric_node_ous": None}, "need NodeOUs"),
        ({"tls_root_certs": []}, "has no `tls_root_certs`"),
        ({"root_certs": [make_certificate("leaf", is_ca=False)]}, "is not a CA"),
        ({"root_certs": [make_certificate("other")]}, "does not lead to `root_certs`"),
        ({"name": "$(id)"}, "has no valid MSP ID"),
        ({"name": "OtherMSP"}, "other than a role in OtherMSP"),
    ],
)
def test_an_unusable_msp_is_refused(fields, reason):
    with pytest.raises(ValueError, match=reason):
        parse(make_definition(**fields))


def test_a_policy_that_anyone_satisfies_is_refused():
    document = make_definition()
    document["policies"]["Readers"]["policy"]["value"]["rule"]["n_out_of"]["n"] = 0
    with pytest.raises(ValueError, match="requires no signature"):
        parse(document)


@pytest.mark.parametrize(
    ("members", "fields", "code"),
    [
        ("a bank", {}, "partner-majority"),
        ("a b bank", {"version": "2.2.2"}, "partner-version"),
        ("a b bank", {"definition": make_definition("bMSP")}, "organization-msp"),
        ("a b bank", {"chaincodes": assets(1, organizations=["a", "bank"])}, "chaincode-organization"),
        ("a b bank", {"chaincodes": assets(1, endorsement=JOINT_POLICY, init=["init"])}, "chaincode-init"),
        ("a b c bank", {"chaincodes": assets(1, organizations=["a", "b"])}, "unusable"),
    ],
)
def test_an_invalid_preset_is_refused(members, fields, code):
    assert [one.code for one in rules.problems(network(members, **fields)) if one.severity == "error"] == [code]


def test_an_admission_only_adds_its_own_releases():
    state = with_ledger(record_deployment(network("a b")), "a b")
    wanted = network("a b bank")
    before = releases(state.applied, state)
    changed = [step.release for name, step in releases(wanted, state.after(wanted)).items() if before.get(name) != step]
    assert changed == ["main-update-1"] * 2
    codes = [effect.code for effect in list_effects(state, wanted)]
    assert codes == ["majority-changes", "partner-joins", "partner-root", "partner-root", "partner-expiry"]


def test_the_ledger_decides_whether_we_keep_the_majority():
    state = record_deployment(network("a b"))
    wanted = network("a b bank")
    assert list_refusals(state, wanted) == [("majority-unknown", "channel/main")]
    assert list_refusals(with_ledger(state, "a b Stranger"), wanted) == [("partner-majority", "")]
    assert list_refusals(with_ledger(state, "a b", policies={"Admins": "ALL Admins"}), wanted) == [
        ("partner-majority", "")
    ]


def test_the_majority_must_hold_between_two_updates():
    state = with_ledger(leaving(record_deployment(network("a b bank")), "b"), "a b Bank")
    assert ("partner-majority", "") in list_refusals(state, network("a c bank"))
    assert list_refusals(state, network("a")) == [("partner-leaves", "bank")]


def test_a_fourth_member_stops_a_chaincode_that_two_run():
    chaincodes = assets(1, organizations=["a", "b"])
    state = record_deployment(network("a b c", chaincodes=chaincodes))
    wanted = network("a b c bank", chaincodes=chaincodes)
    assert list_refusals(with_ledger(state, "a b c"), wanted) == [("too-few-endorsers", "endorsers/assets")]
    assert list_refusals(with_ledger(state, "a b c", policies={"Endorsement": "ANY Endorsement"}), wanted) == []


def test_a_partner_that_was_added_by_hand_must_have_the_same_roots():
    state = with_ledger(record_deployment(network("a b")), "a b Bank")
    assert list_refusals(state, network("a b bank")) == []
    assert list_refusals(state, network("a b bank", definition=make_definition(root="other"))) == [
        ("partner-roots-differ", "")
    ]


def test_another_channel_needs_a_current_file_which_the_first_one_ignores():
    current = make_definition(root="new")
    unread = record_deployment(network("a b bank"))
    state = with_ledger(unread, "a b Bank", bank=current)
    for known in (state, unread):
        assert list_refusals(known, network("a b bank", side="a b bank")) == [
            ("partner-file-outdated", "definition/bank")
        ]
    wanted = network("a b bank", side="a b bank", definition=current)
    assert list_refusals(state, wanted) == []
    assert {one["channel"]: one["spent"] for one in list_updates(state, wanted).values()} == {
        "main": True,
        "side": False,
    }


def test_a_failed_admission_is_repeated_or_replaced_with_a_corrected_file():
    wanted = network("a b bank")
    state = record_failed_deployment(
        record_deployment(network("a b")), wanted, done=["a-net/main-update-1"], begun=["b-net/main-update-1"]
    )
    assert not list_updates(state, wanted)["b", "main-update-1"]["spent"]
    corrected = network("a b bank", definition=make_definition(root="new"))
    assert list(list_updates(state, corrected)) == [("a", "main-update-2"), ("b", "main-update-2")]


def test_a_partner_cannot_leave_while_something_names_it():
    refused = [("partner-still-named", "")]
    state = record_deployment(network("a b bank", chaincodes=assets(1, endorsement=JOINT_POLICY)))
    assert list_refusals(state, network("a b")) == refused
    wanted = network("a b", chaincodes=assets(2))
    assert list_refusals(state, wanted) == [("partner-leaves", "bank")]
    assert list_refusals(with_ledger(state, "a b Bank", chaincodes={"manual": "BankMSP"}), wanted) == refused
    assert list_refusals(with_ledger(state, "a b Bank", policies={"Writers": JOINT_POLICY}), wanted) == refused


def test_a_name_keeps_its_msp_id():
    wanted = network("a b bank", definition=make_definition("OtherMSP"))
    assert list_refusals(record_deployment(network("a b bank")), wanted) == [("partner-identity", "")]


def test_all_members_sign_if_the_channel_requires_it():
    state = with_ledger(record_deployment(network("a b c")), "a b c", policies={"Admins": "ALL Admins"})
    assert [signer for signer, _ in list_updates(state, network("a b c d"))] == ["a", "b", "c"]


@pytest.mark.parametrize(("policy", "is_needed"), [(None, False), (JOINT_POLICY, True), ("OR('BankMSP.peer')", True)])
def test_a_service_only_relies_on_a_partner_if_it_must(policy, is_needed):
    services = list_services(network("a b bank", chaincodes=assets(1, endorsement=policy)))
    assert [service.needs_partners for service in services if service.contract] == [is_needed]


def test_a_member_that_was_admitted_by_hand_counts_when_ours_leaves():
    state = with_ledger(leaving(record_deployment(network("a b")), "b"), "a b Stranger")
    assert list_refusals(state, network("a")) == [("partner-majority", "majority/main")]


def test_a_channel_that_leaves_the_preset_still_needs_our_keys():
    state = leaving(record_deployment(network("a b", side="a b")), "b")
    assert list_refusals(state, network("a")) == []
    state = with_ledger(leaving(record_deployment(network("a b bank", side="a b bank")), "b"), "a b Bank")
    assert ("partner-majority", "majority/side") in list_refusals(state, network("a"))


def test_a_policy_that_names_a_certificate_is_not_taken_for_the_default():
    identity = encode((1, 2), (2, encode((1, "BankMSP"), (2, "certificate"))))
    policy = read_channel_policy(encode((1, 1), (2, encode((3, identity)))))
    state = with_ledger(record_deployment(network("a b bank")), "a b Bank", policies={"Admins": policy})
    assert list_refusals(state, network("a b")) == [("partner-still-named", "")]
    state = with_ledger(record_deployment(network("a b")), "a b", policies={"Admins": policy, "Endorsement": policy})
    assert list_refusals(state, network("a b bank")) == [("partner-majority", "")]
    assert "policy-unknown" in [one.code for one in list_effects(state, network("a b", chaincodes=assets(1)))]


def test_other_roots_on_the_ledger_are_reported_without_a_change():
    state = with_ledger(record_deployment(network("a b bank")), "a b Bank", bank=make_definition(root="new"))
    assert [effect.code for effect in list_effects(state, state.applied)] == ["partner-differs"]


def test_expired_roots_only_prevent_an_admission():
    wanted = network("a b bank")
    expiry = parse(make_definition()).find_expiry().timestamp()
    admitting = record_deployment(network("a b")).after(wanted)
    with pytest.raises(BevelError, match="expired on 2099-01-01"):
        refuse_expired_partners(admitting, expiry + 1)
    refuse_expired_partners(admitting, expiry - 1)
    refuse_expired_partners(with_ledger(admitting, "a b Bank"), expiry + 1)
    refuse_expired_partners(record_deployment(wanted).after(wanted), expiry + 1)


def test_retiring_a_channel_needs_consent_while_a_partner_is_in_it():
    shared = record_deployment(network("a b bank", side="a b bank"))
    assert list_refusals(shared, network("a b bank")) == [("member-stays", "stays/bank")]
    own = record_deployment(network("a b bank", side="a b"))
    assert list_refusals(own, network("a b bank")) == []


def test_a_partner_that_was_removed_by_hand_is_reported_and_gets_no_new_admission():
    wanted = network("a b bank")
    admitted = record_deployment(wanted)
    removed = with_ledger(admitted, "a b")
    assert [effect.code for effect in list_effects(removed, wanted)] == ["partner-differs"]
    assert list(list_effects(with_ledger(admitted, "a b Bank"), wanted)) == []
    assert list_updates(removed, wanted) == list_updates(admitted, wanted)


def test_a_minority_can_only_commit_a_chaincode_if_the_channels_policies_allow_it():
    state = record_deployment(network("a b bank"))
    wanted = network("a b bank", chaincodes=assets(1, organizations=["b"]))
    assert list_refusals(with_ledger(state, "a b Bank"), wanted) == [("too-few-approvers", "contract/assets")]
    policies = {"LifecycleEndorsement": "OR('bMSP.peer')", "Endorsement": "ANY Endorsement"}
    assert list_refusals(with_ledger(state, "a b Bank", policies=policies), wanted) == []
