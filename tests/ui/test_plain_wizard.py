"""The wizard line by line, asked by a person who answers what a test says."""

from __future__ import annotations

import io
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest

from bevel_tui import api
from bevel_tui.interop.network_yaml.write import write_network_yaml
from bevel_tui.network import load
from bevel_tui.network.consortium.signatures import SigningKey
from bevel_tui.operations.deploy.handoff.create_keys import OrganizationKey
from bevel_tui.ui.wizard import plain_wizard as plain
from bevel_tui.ui.wizard.menu_prompts import MenuPrompts
from bevel_tui.ui.wizard.session import Setup
from tests.marks import repeated
from tests.ui.wizard import CLUSTERS, open_wizard


class Person:
    """Answers by what the question contains, in order; everything else is left as proposed."""

    def __init__(self, *answers: tuple[str, Any]) -> None:
        self.answers = list(answers)
        self.heard: list[str] = []
        self.asked: list[str] = []
        self.refused: list[str] = []

    def _answer(self, question: str, default: Any) -> Any:
        self.asked.append(question.strip())
        for i, (words, answer) in enumerate(self.answers):
            if words in question:
                del self.answers[i]
                return answer
        return default

    def write_line(self, text: str = "") -> None:
        self.heard.append(text)

    write_unwrapped = write_line

    def choice(self, question: str, choices: Sequence[plain.Choice], default: str) -> str:
        answer = self._answer(question, default)
        answer = next((value for value, title in choices if title.startswith(f"{answer}:")), answer)
        possible = [value for value, _ in choices]
        assert answer in possible, (question, answer, choices)
        return str(answer)

    def several(self, question: str, choices: Sequence[tuple[str, str, bool]]) -> list[str]:
        self.heard += [title for _, title, _ in choices]
        return list(self._answer(question, [value for value, _, checked in choices if checked]))

    def text(self, question: str, default: str, validate: plain.Validate) -> str:
        while True:
            answer = str(self._answer(question, default))
            said = validate(answer)
            if said is True:
                return answer
            self.refused.append(str(said))
            assert answer != default, (question, said)

    def confirm(self, question: str, default: bool) -> bool:
        return bool(self._answer(question, default))


def change(label):
    """The answers that open a row of the review."""
    return ("next?", "change"), ("to change?", label)


@pytest.fixture
def setup(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Setup:
    """Contexts that answer, presets written into the test's folder."""
    return open_wizard(monkeypatch, tmp_path, CLUSTERS)[1]


def test_the_same_questions_lead_to_the_same_preset(setup: Setup) -> None:
    person = Person(
        ("Which clusters", [CLUSTERS[0].context, "west-admin"]),
        ("Domain", "east"),
        ("Domain", "east.acme.org"),
        ("Which ledger", "fabric"),
        ("Who may", "everyone"),
        *change("Organizations"),
        ("Organizations", "0"),
        ("Orderers", "many"),
        ("Orderers", "5"),
        *change("organizations"),
        ("Organizations", "add"),
        *change("Keys"),
        ("keys stored", "vault"),
        ("Vault address", "http://localhost:8200"),
        ("Token", "hunter2"),
        ("Token", "env:VAULT_TOKEN"),
        *change("Keys"),
        ("Vault address", "https://vault.acme.org:8200"),
        ("next?", "save"),
    )
    outcome = plain.run(setup, person, sandbox=True)
    assert outcome == plain.WizardOutcome("saved", Path("fabric-network.yaml"))
    network = load.load("fabric-network.yaml")
    assert network.platform.type == "fabric" and network.gateway.type == "haproxy"
    assert [c.domain for c in network.clusters] == ["east.acme.org", "west-admin.acme.org"]
    assert len(network.organizations) == 3
    assert network.organizations[0].fabric is not None and network.organizations[0].fabric.orderers == 5
    assert network.vault is not None
    heard = "\n".join(person.heard)
    assert "old-lab: old-lab.example.com:6443: Connection refused" in heard
    assert "same cluster as west-admin" in heard
    assert "hunter2" not in heard + "\n".join(person.refused)
    assert "Losing east" in heard
    assert "localhost refers to the pod itself" in " ".join(heard.split())  # only the whole shows it
    assert len(person.refused) == 3
    assert not person.answers


def test_settings_with_good_defaults_are_asked_on_demand(setup: Setup) -> None:
    person = Person(
        ("Which clusters", ["kind-lab"]), *change("Clusters"), ("Change advanced settings", True), ("next?", "leave")
    )
    assert plain.run(setup, person, sandbox=False) == plain.WizardOutcome("left")
    assert "Provider" in person.asked and "StorageClass" in person.asked
    assert "Chain ID" not in person.asked
    assert setup.draft.evaluate().network is not None


def test_the_defaults_take_five_steps(setup: Setup) -> None:
    person = Person(
        ("Which clusters", [CLUSTERS[0].context, "west-admin"]), ("Domain", "east.acme.org"), ("Who may", "token")
    )
    assert plain.run(setup, person, sandbox=True).way == "deploy"
    assert person.asked[1:-2] == [
        "Which clusters?",
        "Which ledger do you need?",
        "How do clients and other clusters reach the nodes?",
        "Network name",
        "Who creates the DNS records?",
        *["Organization", "Cluster name", "Domain"] * 2,
        "Another company's row (Enter for none)",
        "Who may connect from outside?",
    ]


def test_the_review_changes_the_database_a_name_and_the_channels(setup: Setup) -> None:
    person = Person(
        ("Which clusters", ["west-admin"]),
        ("Which ledger", "fabric"),
        *change("State database"),
        ("JSON queries", "leveldb"),
        ("next?", "details"),
        ("next?", "search"),
        ("Search for", "west2 name"),
        ("to change?", "west2: Name"),
        ("Name", "west"),
        ("Name", "bank"),
        *change("Channels"),
        ("Channels", "add"),
        ("Name", "claims"),
    )
    network = load.load(str(plain.run(setup, person, sandbox=True).path))
    assert network.platform.state_database == "leveldb"
    assert [organization.name for organization in network.organizations] == ["west", "bank"]
    assert [channel.name for channel in network.platform.channels] == ["allchannel", "claims"]
    assert "west (founder) west-admin west-admin" in " ".join(" ".join(person.heard).split())


@pytest.mark.parametrize("prompts", [plain.TerminalPrompts, MenuPrompts])
def test_enter_alone_does_not_answer_a_question_without_a_default(prompts, monkeypatch) -> None:
    monkeypatch.setattr("sys.stdin", io.StringIO("\n\n2\n"))
    assert prompts().choice("Who?", [("a", "Alpha"), ("b", "Beta")], "") == "b"


def test_a_preset_is_opened_changed_and_deployed(setup: Setup, tmp_path: Path) -> None:
    (tmp_path / "mine.yaml").write_text("nonsense")
    person = Person(
        ("What do you want to do?", "open"),
        ("Preset file or example name", "mine.yaml"),
        ("Preset file or example name", "indy-one-cluster"),
        *change("Network name"),
        ("Network", "other"),
        ("next?", "deploy"),
        ("Preset file", "mine.yaml"),
        ("Replace", False),
        ("Preset file", "new/other.yaml"),
    )
    setup.saved = Path("indy-one-cluster.yaml")
    outcome = plain.run(setup, person, sandbox=True)
    assert outcome.way == "deploy" and outcome.path == Path("new/other.yaml") and not outcome.sandbox
    assert load.load("new/other.yaml").name == "other"
    assert (tmp_path / "mine.yaml").read_text() == "nonsense"


@pytest.mark.parametrize("has_draft", [True, False])
def test_a_member_and_a_founder_set_up_a_consortium(has_draft, setup: Setup, monkeypatch) -> None:
    created = []

    async def create_signing_keys(network, _change, _options):
        names = [one.name for one in network.organizations if one.managed]
        created.append(names)
        return [OrganizationKey(name, SigningKey.generate().public_keys[0], True, False) for name in names]

    monkeypatch.setattr(api, "create_signing_keys", create_signing_keys)
    member = Person(("want to do?", "join"), ("Which cluster", "west-admin"), ("Domain", "west.globex.org"))
    plain.run(setup, member, sandbox=True)
    (row,) = [line for line in member.heard if line.startswith("bevel-tui-row")]
    founder = Person(
        ("Which clusters", [CLUSTERS[0].context]),
        ("Another company", row[:-3]),
        ("Another company", row),
        ("Domain", "east.acme.org"),
        ("Repository", "git@git.acme.org:exchange.git"),
        ("next?", "save"),
        ("Create the key?", False),
        ("next?", "save"),
        ("Create the key?", True),
    )
    founders_path = plain.run(Setup(), founder, sandbox=True).path
    founders_copy = load.load(str(founders_path))
    assert (founder.asked.count("Create the key?"), created) == (2, [["west"], ["east"]])
    if not has_draft:
        setup.drafts.remove(setup.draft_id)
    member = Person(
        ("want to do?", "join"),
        ("Where do you start", "file"),
        ("The founder's file", str(founders_path)),
        ("The founder's file", "besu-haproxy"),
        ("The founder's file", "besu-network-for-members.yaml"),
        ("Which organization", "west"),
        ("Which context", "west-admin"),
        ("Preset file", "own.yaml"),
    )
    own_copy = load.load(str(plain.run(Setup(), member, sandbox=True).path))
    assert ["is not the founder's file" in refusal for refusal in member.refused] == [True, True]
    assert ("Which organization is yours?" in member.asked) != has_draft
    assert [cluster.context for cluster in own_copy.clusters] == ["", "west-admin"]
    assert [one.managed for one in own_copy.organizations] == [False, True]
    assert setup.draft_id not in setup.drafts.read_all()
    assert own_copy.consortium == founders_copy.consortium
    assert all(one.signing_key for one in own_copy.organizations)


def test_a_network_yaml_is_imported(setup: Setup, tmp_path: Path) -> None:
    (tmp_path / "network.yaml").write_text(write_network_yaml(api.load("besu-two-clusters")).text)
    (tmp_path / "broken.yaml").write_text("network: [")
    person = Person(
        ("What do you want to do?", "import"),
        ("Bevel's network.yaml", "broken.yaml"),
        ("Bevel's network.yaml", "missing.yaml"),
        ("next?", "save"),
        ("Preset file", "imported.yaml"),
    )
    assert plain.run(setup, person, sandbox=True) == plain.WizardOutcome("saved", Path("imported.yaml"))
    imported = api.import_network_yaml(Path("network.yaml"))
    assert load.load("imported.yaml") == imported.network
    heard = "\n".join(person.heard)
    assert imported.notes and all(f"note: {note}" in heard for note in imported.notes)
    assert ["broken.yaml" in person.refused[0], "missing.yaml" in person.refused[1]] == [True, True]


def test_without_a_context_there_is_the_sandbox(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    setup = open_wizard(monkeypatch, tmp_path, ())[1]
    outcome = plain.run(setup, Person(("next?", "deploy")), sandbox=True)
    assert outcome.sandbox and outcome.way == "deploy"
    assert [c.context for c in load.load(str(outcome.path)).clusters] == ["bevel-east", "bevel-west"]


def typed(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], text: str, width: int = 60
) -> plain.TerminalPrompts:
    monkeypatch.setattr("sys.stdin", io.StringIO(text))
    monkeypatch.setenv("COLUMNS", str(width))
    return plain.TerminalPrompts()


def test_choices_have_numbers_and_answers_are_typed(monkeypatch, capsys) -> None:
    ask = typed(monkeypatch, capsys, "9\n2\n\n1, 3\n-\nmaybe\ny\n")
    choices = [("a", "Alpha: " + "words " * 20), ("b", "Beta")]
    assert ask.choice("Which?", choices, "a") == "b"
    assert ask.choice("Which?", choices, "a") == "a"
    assert ask.several("Which ones?", [("a", "Alpha", True), ("b", "Beta", False), ("c", "Gamma", False)]) == ["a", "c"]
    assert ask.text("Name", "proposal", lambda text: not text or "must be empty") == ""
    assert ask.confirm("Go on?", False)
    shown = capsys.readouterr().out
    assert "Type a number from 1 to 2." in shown
    assert "\x1b" not in shown
    assert max(map(len, shown.partition("Numbers")[0].splitlines())) < 60


def test_the_end_of_input_leaves(monkeypatch, capsys) -> None:
    with pytest.raises(KeyboardInterrupt):
        typed(monkeypatch, capsys, "").text("Name", "a", lambda _: True)


@pytest.mark.parametrize("ledger", ["fabric", repeated("besu")])
def test_three_clusters_get_the_nodes_of_the_shipped_preset(setup: Setup, ledger: str) -> None:
    person = Person(
        ("want to do?", "sandbox"),
        ("Which ledger", ledger),
        *change("Clusters"),
        ("Which clusters", ["bevel-east", "bevel-west", "bevel-north"]),
        ("next?", "save"),
    )
    outcome = plain.run(setup, person, sandbox=True)
    assert load.load(str(outcome.path)).organizations == load.load(f"{ledger}-three-clusters").organizations


def test_older_ledgers_are_behind_one_entry(setup: Setup) -> None:
    person = Person(("want to do?", "sandbox"), ("Which ledger", "more"), ("Which ledger", "corda"), ("next?", "leave"))
    plain.run(setup, person, sandbox=True)
    assert setup.draft.platform == "corda"
    assert "  Tested on real nodes. Upstream: maintained, but deploys 4.9 from 2022." in person.heard


def test_a_typed_number_is_the_position_in_the_menu(monkeypatch, capsys) -> None:
    assert typed(monkeypatch, capsys, "1\n").choice("Which?", [("0", "First"), ("1", "Second")], "1") == "0"
