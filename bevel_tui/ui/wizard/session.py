"""The state of the wizard, which all its screens share."""

from __future__ import annotations

import hashlib
import json
import os
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple, Protocol

from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.text.shell import quoted
from bevel_tui.ui.wizard.drafts import DraftStore, Source, StoredDraft, export_answers
from bevel_tui.ui.wizard.recent_presets import RecentPresets

if TYPE_CHECKING:
    from textual.app import App

    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.network.model import Network
    from bevel_tui.network.wizard.answers import Draft
    from bevel_tui.operations.watch.watch import Watching
    from bevel_tui.records.effects import ShownEffects
    from bevel_tui.records.survey import SurveyRow
    from bevel_tui.ui.deployment.session import Session
    from bevel_tui.ui.wizard.preset_file import PresetFile


class SimulatedClusters(Protocol):
    """Simulated clusters that the wizard has started."""

    kubeconfig: Path

    async def stop(self) -> None: ...


class Hooks(NamedTuple):
    """Functions that the command line provides, because screens must not import the sandbox.

    `sandbox` starts simulated clusters with these contexts. `deploy` shows the deployment of a Network. `dashboard`
    shows the clusters of all networks, or of one. `watch` watches all contexts of a kubeconfig. `demo` leaves
    the application for the demo. If one is None, the wizard does not offer it.
    """

    sandbox: Callable[[list[str]], Awaitable[SimulatedClusters]] | None = None
    deploy: Callable[[App[int], Network, Setup], None] | None = None
    dashboard: Callable[[App[int], Setup, Network | None], None] | None = None
    watch: Callable[[str | None], Watching] | None = None
    demo: Callable[[App[int]], None] | None = None


#: contexts of the simulated clusters of a new network
SANDBOX_CONTEXTS = ("bevel-east", "bevel-west")
#: contexts in the preset for clusters that the deployment creates
LOCAL_CONTEXTS = ("local-east", "local-west")


class _KnownClusters(NamedTuple):
    """The fields of `Setup` that differ between the user's clusters and the sandbox."""

    kubeconfig: str | None
    rows: dict[str, SurveyRow]
    deployed: dict[str, Network]


def _create_draft_id() -> str:
    return os.urandom(6).hex()


def _hash_text(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


@dataclass(slots=True)
class Setup:
    """The wizard's answers and findings. `output` is the default path of the preset."""

    hooks: Hooks = field(default_factory=Hooks)
    kubeconfig: str | None = None
    output: Path | None = None
    recent: RecentPresets | None = None
    #: the fields of `RunOptions` that the user has set for all runs
    run_settings: Mapping[str, Any] = field(default_factory=dict)
    rows: dict[str, SurveyRow] = field(default_factory=dict)
    saved: Path | None = None
    #: whether the wizard has written the preset since it was opened
    saved_now: bool = False
    #: where the clusters of the answers come from
    source: Source = "own"
    #: the simulated clusters. Once started, they run until the program ends
    sandbox: SimulatedClusters | None = None
    #: the same while they are in use: `kubeconfig`, `rows` and `deployed` are then theirs
    simulated: SimulatedClusters | None = None
    drafts: DraftStore = field(default_factory=DraftStore)
    draft_id: str = field(default_factory=_create_draft_id)
    #: the text that the answers came from. Saving changes only what the answers have changed in it
    file: PresetFile | None = None
    #: networks that are known to run, by name, in addition to those that the survey finds
    deployed: dict[str, Network] = field(default_factory=dict)
    #: the names that the user has typed to permit the losses of the next deployment
    consent: tuple[str, ...] = ()
    #: the effects that the review has shown for the next deployment. The run does no more
    shown: ShownEffects | None = None
    #: how often the wizard has begun with other answers. Screens of earlier ones are outdated
    beginnings: int = 0
    _draft: Draft | None = None
    _saved_text: str | None = None
    #: contexts of the preset that no kubeconfig has
    _unknown: set[str] = field(default_factory=set)
    _unused_clusters: _KnownClusters = field(default_factory=lambda: _KnownClusters(None, {}, {}))
    _sandbox_contexts: tuple[str, ...] = SANDBOX_CONTEXTS
    #: the contexts that were selected when the user left a source
    _selections: dict[Source, tuple[str, ...]] = field(default_factory=dict)
    #: the exported answers that need no draft, because the user has changed nothing in them
    _unchanged: str = ""
    _stored: StoredDraft | None = None
    _step: str = "clusters"
    #: the networks whose deployment has started, by the id of their draft
    _submitted: dict[str, Network] = field(default_factory=dict)

    @property
    def draft(self) -> Draft:
        """The answers. Created on first use, because the models load slowly."""
        if self._draft is None:
            from bevel_tui.network.wizard.answers import Draft

            self._draft = Draft()
        return self._draft

    def make_options(self, **fields: Any) -> RunOptions:
        """The options of a run: the user's settings and kubeconfig, and these fields."""
        from bevel_tui.clusters.options import RunOptions

        return RunOptions(**{"kubeconfig": self.kubeconfig, **self.run_settings, **fields})

    def make_confirmed_options(self) -> RunOptions:
        """The options of the deployment that the user has confirmed in the review."""
        return self.make_options(allow_destructive=self.consent, shown=self.shown)

    def begin(self, network: Network | None = None, saved: Path | None = None) -> None:
        """Start with the answers of a Network, or with none. `saved` is its file. Raises BevelError if that is invalid."""
        self._detach_draft()
        self.load(network, saved)
        self.source = "own" if self.simulated is None else "simulated"
        self._selections.clear()
        self.beginnings += 1

    def load(self, network: Network | None, saved: Path | None) -> None:
        """Like `begin`, for a new version of the same answers."""
        from bevel_tui.ui.wizard.preset_file import PresetFile

        self.file = PresetFile.read(saved) if saved is not None else None
        self.draft.load(network)
        self.saved = saved
        self.consent = ()
        for row in self.rows.values():
            self.draft.learn(row)
        self._saved_text = self.text() if network is not None else None
        self._unchanged = export_answers(self.draft)

    def reload(self) -> None:
        """Replace the answers with those of the saved file. Raises BevelError if it is invalid now."""
        from bevel_tui import api

        self.load(api.load(str(self.saved)), self.saved)

    def learn(self, row: SurveyRow) -> None:
        """Store what is known of a context. All contexts of the sandbox are simulated, even before they answer."""
        if self.simulated is not None and not row.simulated:
            row = replace(row, simulated=True)
        self.rows[row.context] = row
        self._unknown.discard(row.context)
        self.draft.learn(row)

    # ------------------------------------------------------------ where the clusters come from

    async def choose_source(self, source: Source, contexts: Sequence[str] = ()) -> None:
        """Take the clusters from a source, and select `contexts`, or else those that were selected there before.

        Raises BevelError if simulated clusters do not start.
        """
        former_source = self.source
        contexts = contexts or self._selections.get(source, ())
        if source == "simulated":
            contexts = contexts or self._sandbox_contexts
            await self.simulate(contexts)
        else:
            self.use_sandbox(False)
            self.rows.clear()  # the next survey finds the names that are taken now
            self.source = source
        if source == "local":
            contexts = contexts or LOCAL_CONTEXTS
            self.plan_local_clusters(contexts)
        self._selections[former_source] = self.draft.contexts
        self.preselect(contexts)

    def preselect(self, contexts: Sequence[str]) -> None:
        """Select contexts on the user's behalf. That alone creates no draft."""
        was_unchanged = export_answers(self.draft) == self._unchanged
        self.draft.pick(contexts)
        if was_unchanged:
            self._unchanged = export_answers(self.draft)

    async def simulate(self, contexts: Sequence[str]) -> None:
        """Use simulated clusters with these contexts, and start them if necessary. Raises BevelError if that fails."""
        start = self.hooks.sandbox
        if start is None:
            raise BevelError(Code.USAGE, "Simulated clusters are not available here.")
        if not set(contexts) <= set(self._sandbox_contexts):
            await self.close()
            self._sandbox_contexts = tuple(contexts)
        if self.sandbox is None:
            self.sandbox = await start(list(self._sandbox_contexts))
            self._unused_clusters = _KnownClusters(str(self.sandbox.kubeconfig), {}, {})
        self.use_sandbox(True)
        self.source = "simulated"
        self.learn_simulated(self._sandbox_contexts)

    def use_sandbox(self, is_used: bool) -> None:
        """Act on the simulated clusters if they run, or on the user's. The answers do not change."""
        wanted = self.sandbox if is_used else None
        if wanted is self.simulated:
            return
        self.simulated = wanted
        former = _KnownClusters(self.kubeconfig, self.rows, self.deployed)
        self.kubeconfig, self.rows, self.deployed = self._unused_clusters
        self._unused_clusters = former
        for row in self.rows.values():
            self.draft.learn(row)

    @property
    def own_kubeconfig(self) -> str | None:
        """The user's kubeconfig, also while the simulated clusters are in use."""
        return self.kubeconfig if self.simulated is None else self._unused_clusters.kubeconfig

    def learn_simulated(self, contexts: Iterable[str]) -> None:
        """Take these contexts for simulated clusters that answer."""
        for name in contexts:
            self._assume(name, simulated=True, state="reachable")

    def plan_local_clusters(self, contexts: Iterable[str]) -> None:
        """Let the deployment create a cluster on this machine for each of these contexts."""
        self.source = "local"
        for name in contexts:
            self._assume(name, provider="kind", state="reachable")

    def _assume(self, context: str, **facts: Any) -> None:
        from bevel_tui.records.survey import SurveyRow

        self.learn(SurveyRow(context=context, server="", complete=True, **facts))

    @property
    def is_local(self) -> bool:
        """Whether the deployment creates all selected clusters."""
        return self._draft is not None and self._are_planned(self._draft.contexts)

    def _are_planned(self, contexts: Sequence[str]) -> bool:
        return bool(contexts) and all(name in self.rows and self.rows[name].is_planned for name in contexts)

    def unknown_contexts(self) -> tuple[str, ...]:
        """Selected contexts that no kubeconfig has. Local clusters cannot be mixed with others."""
        contexts = () if self.is_local else self.draft.contexts
        return tuple(name for name in contexts if name in self._unknown or self._are_planned([name]))

    def add_unknown(self) -> None:
        """Add a row for each context that the preset names and no kubeconfig has."""
        for context in self.draft.contexts:
            if context not in self.rows:
                remedy = "Specify the kubeconfig file that contains this context, or use another context."
                cause = "the kubeconfig has no context with this name"
                self._assume(context, state="dead", cause=cause, remedy=remedy)
                self._unknown.add(context)

    # ------------------------------------------------------------ the preset

    def text(self) -> str | None:
        """The preset with comments; None if the answers have errors."""
        from bevel_tui.network.save import dump_with_comments

        network = self.draft.judge().network
        return None if network is None else dump_with_comments(network)

    def plain_text(self) -> str:
        """The preset without comments; empty if the answers have errors."""
        from bevel_tui.network.save import dump

        network = self.draft.judge().network
        return "" if network is None else dump(network).partition("\n")[2]

    def save(self, path: Path, *, anew: bool = False) -> None:
        """Write the preset, and take over what the user has changed in its file. With `anew`, only the answers are written.

        Raises OSError, BevelError if the file and the answers cannot be merged, or ValueError if the answers have errors.
        """
        from bevel_tui.ui.wizard.preset_file import write_preset

        network = self.draft.judge().network
        text = None
        if network is None:
            raise ValueError("the answers have errors")
        if self.file is not None and not anew:
            text, network = self.file.merge(network)
        self.file = write_preset(path, network, text)
        if network != self.draft.judge().network:
            self.draft.load(network)
        self.saved, self._saved_text, self.saved_now = path, self.text(), True
        self._unchanged = export_answers(self.draft)
        self.keep_draft()
        if self.recent is not None:
            self.recent.add(path)

    def is_edited_elsewhere(self, path: Path) -> bool:
        """Whether this is the saved preset, and has changed since the wizard has read it."""
        return path == self.saved and self.file is not None and self.file.has_changed()

    @property
    def dirty(self) -> bool:
        """Whether some answers are not saved."""
        if self._draft is None or not self._draft.clusters:
            return False
        return self.text() != self._saved_text or self._saved_text is None

    # ------------------------------------------------------------ the draft

    def keep_draft(self, step: str | None = None) -> None:
        """Store the answers if the user has changed any, or else remove their draft. `step` is where the user is."""
        self._step = step or self._step
        if self._draft is None:
            return
        answers = export_answers(self._draft)
        stored = None if answers == self._unchanged else self._describe_draft(answers)
        if stored is not None and stored != self._stored:
            self.drafts.write(self.draft_id, stored)
        elif stored is None and self._stored is not None:
            self.drafts.remove(self.draft_id)
        self._stored = stored

    def _describe_draft(self, answers: str) -> StoredDraft:
        from bevel_tui.network.wizard.questions import SECTIONS
        from bevel_tui.platforms.registry import PLATFORMS

        number = [section.id for section in SECTIONS].index(self._step) + 1
        stored = StoredDraft(
            name=str(self.draft.get(("name",))),
            ledger=PLATFORMS[self.draft.platform].title,
            step=self._step,
            progress=f"step {number} of {len(SECTIONS)}" if self.draft.is_new else "changes not deployed",
            source=self.source,
            answers=answers,
        )
        if self.saved is None or self.file is None:
            return stored
        return replace(stored, preset=str(self.saved.absolute()), preset_digest=_hash_text(self.file.text))

    def _detach_draft(self) -> None:
        """Leave the stored draft as it is. Later changes go into a new one."""
        self.draft_id = _create_draft_id()
        self._stored = None

    async def continue_draft(self, draft_id: str, stored: StoredDraft) -> None:
        """Begin with the answers of a draft. Raises BevelError if it is damaged, or if its clusters do not start."""
        from bevel_tui.ui.wizard.preset_file import PresetFile

        self.begin()
        try:
            self.draft.restore(json.loads(stored.answers))
            self.draft.judge()
        except (ValueError, LookupError, TypeError, AttributeError):
            self.begin()
            raise BevelError(Code.USAGE, "This draft is damaged.", remedy="Delete it on the home screen.") from None
        self.draft_id = draft_id
        self._stored = stored
        await self.choose_source(stored.source, self.draft.contexts)
        # saving to a file that has changed since would silently undo those changes
        with suppress(BevelError):
            file = PresetFile.read(Path(stored.preset)) if stored.preset else None
            if file is not None and _hash_text(file.text) == stored.preset_digest:
                self.file = file
                self.saved = file.path

    def submit(self, network: Network) -> None:
        """Note that the deployment of the answers starts. Their draft stays until `remove_deployed_drafts`."""
        self.keep_draft("review")
        self.draft.load(network)  # proposals would avoid the names of the network that runs from now on
        self._unchanged = export_answers(self.draft)
        if self._stored is not None:
            self.drafts.remove(self.draft_id)
            submitted_id = f"{self.source}-{network.name}"  # a later deployment replaces it
            self.drafts.write(submitted_id, replace(self._describe_draft(self._unchanged), progress="ready to deploy"))
            self._submitted[submitted_id] = self.aim(network)
        self._detach_draft()
        self.deployed[network.name] = self.draft.judge().network or network

    def remove_deployed_drafts(self, sessions: Iterable[Session]) -> None:
        """Remove the drafts that real clusters now store as a preset. Simulated ones keep nothing after quitting."""
        for draft_id, session in self._find_runs(sessions).items():
            if session.has_succeeded and session.deployment is not None and not session.deployment.rehearsal:
                self.drafts.remove(draft_id)

    def list_drafts(self, sessions: Iterable[Session]) -> dict[str, StoredDraft]:
        """The drafts by id, except for those that run as a network or are being deployed."""
        deployed = {key for key, run in self._find_runs(sessions).items() if run.running or run.has_succeeded}
        return {key: draft for key, draft in self.drafts.read_all().items() if key not in deployed}

    def _find_runs(self, sessions: Iterable[Session]) -> dict[str, Session]:
        """The last deployment of each submitted draft."""
        return {
            draft_id: session
            for session in sessions
            for draft_id, network in self._submitted.items()
            if (run := session.deployment) is not None and run.network == network and not (run.check or run.destroy)
        }

    def unsaved(self) -> str | None:
        """A sentence that names what quitting would lose. All screens use the same one."""
        if not self.drafts.has_unwritten:
            return None
        return f"Your answers will be lost, because their draft could not be written to {self.drafts.error}."

    # ------------------------------------------------------------ deploying

    @property
    def is_simulated(self) -> bool:
        """Whether all selected clusters are simulated."""
        if self._draft is None or not self._draft.clusters:
            return self.simulated is not None
        return all((row := self.rows.get(context)) and row.simulated for context in self._draft.contexts)

    @property
    def is_running(self) -> bool:
        """Whether the selected clusters already have a network of this name."""
        rows = (self.rows[context] for context in self.draft.contexts if context in self.rows)
        names = {name for row in rows for name in row.networks}
        return self.draft.find_answer(("name",)) in names | self.deployed.keys()

    def forget(self, name: str) -> None:
        """A network of this name is being destroyed. The answers that lead to it are of no use any more."""
        if self._draft is not None and self._draft.judge().network == self.deployed.get(name, False):
            self.begin()
        self.deployed.pop(name, None)
        for row in list(self.rows.values()):
            self.learn(replace(row, networks=tuple(other for other in row.networks if other != name)))

    def aim(self, network: Network) -> Network:
        """The network as it is deployed from here: simulated and local clusters have a kubeconfig of their own."""
        if network.vault is None and self._are_planned([cluster.context for cluster in network.clusters]):
            from bevel_tui.clusters.local.preset import use_local_clusters

            return use_local_clusters(network)
        if self.simulated is None:
            return network
        clusters = tuple(cluster.model_copy(update={"kubeconfig": None}) for cluster in network.clusters)
        return network.model_copy(update={"clusters": clusters})

    def default_path(self) -> Path:
        """The default path of the preset."""
        return self.saved or self.output or Path(f"{self.draft.get(('name',))}.yaml")

    def command(self, consent: Iterable[str] = ()) -> str:
        """The equivalent command. `consent`: the names of what it may destroy."""
        arguments = ["bevel-tui", "deploy", "--preset", str(self.default_path())]
        if self.source == "simulated" and not self.is_running:
            arguments.append("--sandbox")
        elif self.is_local:
            arguments.append("--local")
        elif self.kubeconfig:
            arguments += ["--kubeconfig", self.kubeconfig]
        for name in consent:
            arguments += ["--allow-destructive", name]
        return " ".join(map(quoted, arguments))

    async def close(self) -> None:
        """Stop the simulated clusters."""
        self.use_sandbox(False)
        handle = self.sandbox
        self.sandbox = None
        if handle is not None:
            await handle.stop()


def has_contexts(paths: Iterable[Path]) -> bool:
    """Whether a kubeconfig file exists. Reading it would delay the first paint."""
    return any(path.is_file() for path in paths)
