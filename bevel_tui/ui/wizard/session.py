"""The state that all of the wizard's screens share."""

from __future__ import annotations

import hashlib
import os
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple, Protocol

from bevel_tui import api
from bevel_tui.api import previews
from bevel_tui.clusters.options import RunOptions
from bevel_tui.masking.url_credentials import strip_credentials
from bevel_tui.records.commands import spell_preset
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.text.display.state_labels import clean
from bevel_tui.text.enumerations import join_names
from bevel_tui.text.shell import quoted
from bevel_tui.ui.wizard.drafts import DraftStore, Source, StoredDraft, export_answers, restore_answers
from bevel_tui.ui.wizard.recent_presets import RecentPresets

if TYPE_CHECKING:
    from textual.app import App

    from bevel_tui.network.model import Network
    from bevel_tui.network.wizard.answers import Draft
    from bevel_tui.network.wizard.settings import RunningSettings
    from bevel_tui.operations.watch.watch import Watching
    from bevel_tui.plan.forecast import Forecast
    from bevel_tui.records.effects import ShownEffects
    from bevel_tui.records.survey import SurveyRow
    from bevel_tui.text.yaml_paths import YamlPath
    from bevel_tui.ui.deployment.session import Session
    from bevel_tui.ui.wizard.preset_file import PresetFile


class SimulatedClusters(Protocol):
    """Simulated clusters that the wizard has started."""

    kubeconfig: Path

    async def stop(self) -> None: ...


class Hooks(NamedTuple):
    """Callbacks that the CLI provides, because screens must not import the sandbox.

    - `sandbox` starts simulated clusters with the given contexts.
    - `deploy` opens the deployment screen for a network.
    - `dashboard` opens the dashboard for one network or for all of them.
    - `watch` watches all contexts in a kubeconfig.
    - `demo` exits the application and starts the demo.

    If a callback is None, the wizard hides the corresponding feature.
    """

    sandbox: Callable[[list[str]], Awaitable[SimulatedClusters]] | None = None
    deploy: Callable[[App[int], Network, Setup], None] | None = None
    dashboard: Callable[[App[int], Setup, Network | None], None] | None = None
    watch: Callable[[str | None], Watching] | None = None
    demo: Callable[[App[int]], None] | None = None


#: The contexts of a new network's simulated clusters
SANDBOX_CONTEXTS = ("bevel-east", "bevel-west")
#: The third cluster is not preselected. It lets the user try a network that survives the loss of a cluster.
OFFERED_SANDBOX_CONTEXTS = (*SANDBOX_CONTEXTS, "bevel-north")
#: The contexts used in the preset for local clusters that the deployment creates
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
    """The wizard's answers and what it knows about the clusters. `output` is the preset's default path."""

    hooks: Hooks = field(default_factory=Hooks)
    kubeconfig: str | None = None
    output: Path | None = None
    recent: RecentPresets | None = None
    #: The `RunOptions` fields that the user has set for all runs
    run_settings: Mapping[str, Any] = field(default_factory=dict)
    rows: dict[str, SurveyRow] = field(default_factory=dict)
    saved: Path | None = None
    #: Whether the wizard has saved the preset since it was opened
    saved_now: bool = False
    #: The source of the selected clusters
    source: Source = "own"
    #: The simulated clusters. Once started, they run until the process exits.
    sandbox: SimulatedClusters | None = None
    #: The same as `sandbox` while it is in use, in which case `kubeconfig`, `rows` and `deployed` refer to it
    simulated: SimulatedClusters | None = None
    drafts: DraftStore = field(default_factory=DraftStore)
    draft_id: str = field(default_factory=_create_draft_id)
    #: The file that the answers were loaded from. Saving only touches the parts whose answers have changed.
    file: PresetFile | None = None
    #: Networks known to be running, by name, in addition to those that the survey finds
    deployed: dict[str, Network] = field(default_factory=dict)
    #: The names that the user typed to allow destructive changes in the next deployment
    consent: tuple[str, ...] = ()
    #: The effects that the review showed for the next deployment, which the run must not exceed
    shown: ShownEffects | None = None
    #: The locks and earlier values of the network that the answers edit, if it is known to have a ledger
    running: RunningSettings | None = None
    #: The terms and keys that a consortium's other companies are known to have
    agreement: str = ""
    #: How many times the wizard has started over. Screens created before the last restart are outdated.
    restart_count: int = 0
    _draft: Draft | None = None
    #: The preset that the answers were last loaded from or saved as
    _origin: Network | None = None
    _saved_text: str | None = None
    #: Contexts that are in the preset but not in any kubeconfig
    _unknown: set[str] = field(default_factory=set)
    _inactive_clusters: _KnownClusters = field(default_factory=lambda: _KnownClusters(None, {}, {}))
    _sandbox_contexts: tuple[str, ...] = OFFERED_SANDBOX_CONTEXTS
    #: The contexts that were selected in each source when the user switched away from it
    _selections: dict[Source, tuple[str, ...]] = field(default_factory=dict)
    #: The exported answers before the user changed anything. No draft is stored while the answers still match.
    _unchanged: str = ""
    _stored: StoredDraft | None = None
    _step: str = "clusters"
    #: The draft in which the user made its row for the network that it is joining
    _row_draft_id: str = ""
    #: The networks whose deployment has started, by draft ID
    _submitted: dict[str, Network] = field(default_factory=dict)

    @property
    def draft(self) -> Draft:
        """The user's answers. The draft is created on first use because the models are slow to import."""
        if self._draft is None:
            from bevel_tui.network.wizard.answers import Draft

            self._draft = Draft()
        return self._draft

    def make_options(self, **fields: Any) -> RunOptions:
        """Return run options made from the user's settings and kubeconfig, overridden by `fields`."""
        return RunOptions(**{"kubeconfig": self.kubeconfig, **self.run_settings, **fields})

    def make_confirmed_options(self) -> RunOptions:
        """Return the run options for the deployment that the user confirmed in the review step."""
        return self.make_options(allow_destructive=self.consent, shown=self.shown)

    def begin(self, network: Network | None = None, saved: Path | None = None) -> None:
        """Start over with the answers from `network`, or with no answers.

        `saved` is the network's preset file. Raise BevelError if that file is invalid.
        """
        self._detach_draft()
        self.load(network, saved)
        self.source = "own" if self.simulated is None else "simulated"
        self._selections.clear()
        self.running = None
        self._row_draft_id = ""
        self.restart_count += 1

    def begin_joining(self) -> None:
        """Start over with a member's row, in the user's own clusters."""
        self.use_sandbox(False)
        self.rows.clear()
        self.begin()
        self.draft.is_joining = True
        self._unchanged = export_answers(self.draft, self._origin)

    def mark_unsaved(self, *, replaces: str = "") -> None:
        """Treat the loaded answers as unsaved. The draft `replaces` is removed once they have been deployed."""
        self._saved_text = None
        self._row_draft_id = replaces

    def remove_row_draft(self) -> None:
        """Remove the draft in which a member made its row, if the loaded answers replace one."""
        if self._row_draft_id:
            self.drafts.remove(self._row_draft_id)

    def load(self, network: Network | None, saved: Path | None) -> None:
        """Replace the answers with those from `network`. Unlike `begin`, this continues the current draft."""
        from bevel_tui.network.wizard.shared_preset import describe_agreement
        from bevel_tui.ui.wizard.preset_file import PresetFile

        self.file = PresetFile.read(saved) if saved is not None else None
        self.draft.load(network)
        self._origin = network
        self.saved = saved
        self.consent = ()
        loaded = self.draft.evaluate().network if network is not None and network.consortium is not None else None
        self.agreement = "" if loaded is None else describe_agreement(loaded)
        for row in self.rows.values():
            self.draft.record_survey_row(row)
        self._saved_text = self.text() if network is not None else None
        self._unchanged = export_answers(self.draft, self._origin)

    def lock_settings(self, network: Network) -> None:
        """Treat the answers as an edit of a running network, whose permanent values are locked."""
        from bevel_tui.network.wizard.settings import RunningSettings

        self.deployed[network.name] = network
        self.running = RunningSettings(network, self.draft)

    def reload(self) -> None:
        """Reload the answers from the saved preset. Raise BevelError if the file is no longer valid."""
        self.load(api.load(str(self.saved)), self.saved)

    def record_survey_row(self, row: SurveyRow) -> None:
        """Record a context's survey result. Sandbox contexts are marked as simulated even before they respond."""
        if self.simulated is not None and not row.simulated:
            row = replace(row, simulated=True)
        self.rows[row.context] = row
        self._unknown.discard(row.context)
        self.draft.record_survey_row(row)

    # ------------------------------------------------------------ cluster sources

    async def choose_source(self, source: Source, contexts: Sequence[str] = ()) -> None:
        """Switch to a cluster source and select `contexts`, or by default the ones previously selected in that source.

        Raise BevelError if the simulated clusters fail to start.
        """
        previous_source = self.source
        contexts = contexts or self._selections.get(source, ())
        if source == "simulated":
            is_usual = self._sandbox_contexts == OFFERED_SANDBOX_CONTEXTS
            contexts = contexts or (SANDBOX_CONTEXTS if is_usual else self._sandbox_contexts)
            await self.simulate(contexts)
        else:
            self.use_sandbox(False)
            self.rows.clear()  # the next survey finds out which network names are taken
            self.source = source
        if source == "local":
            contexts = contexts or LOCAL_CONTEXTS
            self.plan_local_clusters(contexts)
        if source == "own" and previous_source != "own":
            self.draft.drop_trial_access()
        self._selections[previous_source] = self.draft.contexts
        self.preselect(contexts)

    def preselect(self, contexts: Sequence[str]) -> None:
        """Select contexts on the user's behalf, without treating this as a change that needs a draft."""
        was_unchanged = export_answers(self.draft, self._origin) == self._unchanged
        self.draft.pick(contexts)
        if was_unchanged:
            self._unchanged = export_answers(self.draft, self._origin)

    async def simulate(self, contexts: Sequence[str]) -> None:
        """Switch to simulated clusters with these contexts, starting them if needed. Raise BevelError if that fails."""
        start = self.hooks.sandbox
        if start is None:
            raise BevelError(Code.USAGE, "Simulated clusters are not available here.")
        if not set(contexts) <= set(self._sandbox_contexts):
            await self.close()
            self._sandbox_contexts = tuple(contexts)
        if self.sandbox is None:
            self.sandbox = await start(list(self._sandbox_contexts))
            self._inactive_clusters = _KnownClusters(str(self.sandbox.kubeconfig), {}, {})
        self.use_sandbox(True)
        self.source = "simulated"
        self.record_simulated_contexts(self._sandbox_contexts)

    def use_sandbox(self, is_used: bool) -> None:
        """Switch between the simulated clusters (if they are running) and the user's own, without changing the answers."""
        wanted = self.sandbox if is_used else None
        if wanted is self.simulated:
            return
        self.simulated = wanted
        previous = _KnownClusters(self.kubeconfig, self.rows, self.deployed)
        self.kubeconfig, self.rows, self.deployed = self._inactive_clusters
        self._inactive_clusters = previous
        for row in self.rows.values():
            self.draft.record_survey_row(row)

    @property
    def own_kubeconfig(self) -> str | None:
        """The user's own kubeconfig, even while the simulated clusters are in use."""
        return self.kubeconfig if self.simulated is None else self._inactive_clusters.kubeconfig

    def record_simulated_contexts(self, contexts: Iterable[str]) -> None:
        """Record these contexts as reachable simulated clusters."""
        for name in contexts:
            self._add_assumed_row(name, simulated=True, state="reachable")

    def plan_local_clusters(self, contexts: Iterable[str]) -> None:
        """Mark these contexts as local clusters that the deployment will create."""
        self.source = "local"
        for name in contexts:
            self._add_assumed_row(name, provider="kind", state="reachable")

    def _add_assumed_row(self, context: str, **facts: Any) -> None:
        from bevel_tui.records.survey import SurveyRow

        self.record_survey_row(SurveyRow(context=context, server="", complete=True, **facts))

    @property
    def is_local(self) -> bool:
        """Whether all selected clusters are local ones that the deployment will create."""
        return self._draft is not None and self._are_planned(self._draft.contexts)

    def _are_planned(self, contexts: Sequence[str]) -> bool:
        return bool(contexts) and all(name in self.rows and self.rows[name].is_planned for name in contexts)

    def unknown_contexts(self) -> tuple[str, ...]:
        """Return the selected contexts that are not in any kubeconfig.

        Planned local clusters count as unknown if they are mixed with other clusters, which is not supported.
        """
        contexts = () if self.is_local else self.draft.contexts
        return tuple(name for name in contexts if name in self._unknown or self._are_planned([name]))

    def add_unknown(self) -> None:
        """Add a placeholder row for each context that is in the preset but not in any kubeconfig."""
        for context in self.draft.contexts:
            if context not in self.rows:
                remedy = "Specify the kubeconfig file that contains this context, or use another context."
                cause = "the kubeconfig has no context with this name"
                self._add_assumed_row(context, state="dead", cause=cause, remedy=remedy)
                self._unknown.add(context)

    # ------------------------------------------------------------ the preset

    def text(self) -> str | None:
        """Return the preset's text with comments, or None if the answers have errors."""
        from bevel_tui.network.save import dump_with_comments

        network = self.draft.evaluate().network
        return None if network is None else dump_with_comments(network)

    def plain_text(self) -> str:
        """Return the preset's text without comments, or an empty string if the answers have errors."""
        from bevel_tui.network.save import dump

        network = self.draft.evaluate().network
        return "" if network is None else dump(network).partition("\n")[2]

    def save(self, path: Path, *, afresh: bool = False) -> None:
        """Write the preset, merging in any changes that the user made to the file. With `afresh`, write only the answers.

        Raise OSError if the file cannot be written, BevelError if the merge fails, or ValueError if the answers have
        errors.
        """
        from bevel_tui.ui.wizard.preset_file import write_preset

        network = self.draft.evaluate().network
        text = None
        if network is None:
            raise ValueError("the answers have errors")
        if self.file is not None and not afresh:
            text, network = self.file.merge(network)
        self.file = write_preset(path, network, text)
        self._origin = network
        if network != self.draft.evaluate().network:
            self.draft.load(network)
        self.saved, self._saved_text, self.saved_now = path, self.text(), True
        self._unchanged = export_answers(self.draft, self._origin)
        self.store_draft()
        if self.recent is not None:
            self.recent.add(path)

    def is_edited_elsewhere(self, path: Path) -> bool:
        """Return whether `path` is the saved preset and has changed on disk since the wizard read it."""
        return path == self.saved and self.file is not None and self.file.has_changed()

    @property
    def dirty(self) -> bool:
        """Whether there are unsaved answers."""
        if self._draft is None or not self._draft.clusters:
            return False
        return self.text() != self._saved_text or self._saved_text is None

    # ------------------------------------------------------------ the draft

    def store_draft(self, step: str | None = None) -> None:
        """Store the answers as a draft if the user has changed any, and otherwise remove the draft.

        `step` is the wizard step that the user is on.
        """
        self._step = step or self._step
        if self._draft is None:
            return
        answers = export_answers(self._draft, self._origin)
        stored = None if answers == self._unchanged else self._describe_draft(answers)
        if stored is not None and stored != self._stored:
            self.drafts.write(self.draft_id, stored)
        elif stored is None and self._stored is not None:
            self.drafts.remove(self.draft_id)
        self._stored = stored

    def describe_step(self, section_id: str) -> str:
        """Return a text such as ``step 2 of 5``, or "" for the review and the pages that it opens."""
        from bevel_tui.network.wizard.questions import list_steps

        steps = [step.id for step in list_steps(self.draft)[:-1]]
        return f"step {steps.index(section_id) + 1} of {len(steps)}" if section_id in steps else ""

    def list_resumed_steps(self, stored_step: str) -> list[str]:
        """Return the pages to open for a draft, ending with the one to continue on."""
        from bevel_tui.network.wizard.questions import list_steps

        draft = self.draft
        steps = [section.id for section in list_steps(draft)]
        position = steps.index(stored_step) if stored_step in steps else len(steps) - 1
        # Version 0.12.0 and earlier had a Domains step instead of Names, and showed the sample names in no field.
        has_unseen_names = draft.has_sample_names and any("name" not in entry for entry in draft.organizations)
        if stored_step == "domains" or has_unseen_names:
            position = min(position, steps.index("names"))
        return ["clusters", "review"] if steps[position] == "review" else steps[: position + 1]

    def _describe_draft(self, answers: str) -> StoredDraft:
        from bevel_tui.network.wizard.member_rows import make_row
        from bevel_tui.platforms.registry import PLATFORMS

        # Esc passes through the earlier steps on the way home, but a finished row stays finished.
        has_row = self.draft.is_joining and make_row(self.draft) is not None
        step = "row" if has_row else self._step
        last_page = "waits for the founder's file" if has_row else "no signing key yet"
        progress = self.describe_step(step) or (last_page if self.draft.is_joining else "at the review")
        stored = StoredDraft(
            name=str(self.draft.get(("name",))),
            ledger=PLATFORMS[self.draft.platform].title,
            step=step,
            progress=progress if self.draft.is_new else "changes not deployed",
            source=self.source,
            answers=answers,
        )
        if self.saved is None or self.file is None:
            return stored
        return replace(stored, preset=str(self.saved.absolute()), preset_digest=_hash_text(self.file.text))

    def _detach_draft(self) -> None:
        """Leave the stored draft as it is, and send later changes to a new draft."""
        self.draft_id = _create_draft_id()
        self._stored = None

    async def continue_draft(
        self, draft_id: str, stored: StoredDraft, running: Network | None = None
    ) -> list[YamlPath]:
        """Resume from a stored draft, and return the paths of the URLs whose credentials have to be entered again.

        `running` is the deployed network of the same name, which stands in for a missing preset file. Raise BevelError
        if the draft is corrupt or its simulated clusters fail to start.
        """
        from bevel_tui.ui.wizard.preset_file import PresetFile

        self.begin()
        file = None
        with suppress(BevelError):
            file = PresetFile.read(Path(stored.preset)) if stored.preset else None
        self._origin = file.network if file else running
        try:
            missing = restore_answers(self.draft, stored.answers, self._origin)
            self.draft.evaluate()
        except (ValueError, LookupError, TypeError, AttributeError):
            self.begin()
            raise BevelError(Code.USAGE, "This draft is corrupt.", remedy="Delete it on the home screen.") from None
        self.draft_id = draft_id
        self._stored = stored
        self.source = stored.source
        await self.choose_source(stored.source, self.draft.contexts)
        # Only reuse the preset file if it is unchanged, because saving would silently undo any later edits.
        if file is not None and _hash_text(file.text) == stored.preset_digest:
            self.file = file
            self.saved = file.path
        # A first deployment that failed may have created no ledger, so its draft can still change anything.
        if running is not None and not self.draft.is_new and draft_id != self._name_submitted_draft(running):
            self.lock_settings(running)
        return missing

    def _name_submitted_draft(self, network: Network) -> str:
        return f"{self.source}-{network.name}"

    def submit(self, network: Network) -> None:
        """Record that the answers are being deployed. Their draft is kept until `remove_deployed_drafts` removes it."""
        self.store_draft("review")
        self.draft.load(network)  # otherwise suggested names would change to avoid the new network's
        self._unchanged = export_answers(self.draft, self._origin)
        if self._stored is not None:
            self.drafts.remove(self.draft_id)
            submitted_id = self._name_submitted_draft(network)  # a later deployment overwrites this draft
            self.drafts.write(submitted_id, replace(self._describe_draft(self._unchanged), progress="ready to deploy"))
            self._submitted[submitted_id] = self.adapt_network(network)
        if self._row_draft_id:
            self._submitted[self._row_draft_id] = self.adapt_network(network)
        self._detach_draft()
        self.deployed[network.name] = self.draft.evaluate().network or network

    def remove_deployed_drafts(self, sessions: Iterable[Session]) -> None:
        """Remove the drafts that were successfully deployed to real clusters, which now store the preset.

        Drafts deployed to simulated clusters are kept, because those clusters are lost on exit.
        """
        for draft_id, session in self._find_runs(sessions).items():
            if session.has_succeeded and session.deployment is not None and not session.deployment.rehearsal:
                self.drafts.remove(draft_id)

    def list_drafts(self, sessions: Iterable[Session]) -> dict[str, StoredDraft]:
        """Return the drafts by ID, excluding those that have been deployed or are being deployed."""
        deployed = {key for key, run in self._find_runs(sessions).items() if run.running or run.has_succeeded}
        return {key: draft for key, draft in self.drafts.read_all().items() if key not in deployed}

    def _find_runs(self, sessions: Iterable[Session]) -> dict[str, Session]:
        """Return the latest deployment of each submitted draft, by draft ID."""
        runs = {}
        for session in sessions:
            for draft_id, network in self._submitted.items():
                run = session.deployment
                if run is not None and run.network == network and not (run.check or run.destroy):
                    runs[draft_id] = session
        return runs

    def describe_kept_drafts(self) -> str:
        """Say which drafts from this session remain and how to continue them, or return "" if there are none."""
        own_ids = {*self.drafts.written_ids, self.draft_id}
        names = [draft.name for key, draft in self.drafts.read_all().items() if key in own_ids and draft.saved_at]
        if not names:
            return ""
        command = f"bevel-tui setup --kubeconfig {quoted(self.own_kubeconfig)}" if self.own_kubeconfig else "bevel-tui"
        kind = "a draft" if len(names) == 1 else "drafts"
        return f"Your answers for {clean(join_names(list(dict.fromkeys(names))))} are saved as {kind}. To continue:\n  {command}"

    def unsaved(self) -> str | None:
        """Return a warning if quitting would lose the answers. All of the wizard's screens use this same message."""
        if not self.drafts.has_unwritten:
            return None
        return f"Your answers will be lost because the draft could not be saved in {self.drafts.error}."

    # ------------------------------------------------------------ deploying

    @property
    def is_simulated(self) -> bool:
        """Whether all selected clusters are simulated."""
        if self._draft is None or not self._draft.clusters:
            return self.simulated is not None
        rows = (self.rows.get(context) for context in self._draft.contexts)
        return all(row and row.simulated for row in rows)

    @property
    def needs_confirmation(self) -> bool:
        """Whether to ask before a deployment. Only a saved preset for simulated clusters is deployed right away."""
        return self.dirty or not self.is_simulated

    @property
    def is_running(self) -> bool:
        """Whether a network with the draft's name already exists in the selected clusters."""
        rows = (self.rows[context] for context in self.draft.contexts if context in self.rows)
        names = {name for row in rows for name in row.networks}
        return self.draft.find_answer(("name",)) in names | self.deployed.keys()

    def forget(self, name: str) -> None:
        """Forget a network that is being destroyed, and discard the answers if they describe that network."""
        if self._draft is not None and self._draft.evaluate().network == self.deployed.get(name, False):
            self.begin()
        self.deployed.pop(name, None)
        for row in list(self.rows.values()):
            self.record_survey_row(replace(row, networks=tuple(other for other in row.networks if other != name)))

    def adapt_network(self, network: Network) -> Network:
        """Return the network adjusted for deployment to simulated or local clusters, which have their own kubeconfig.

        For any other clusters, the network is returned unchanged.
        """
        if network.vault is None and self._are_planned([cluster.context for cluster in network.clusters]):
            from bevel_tui.clusters.local.preset import use_local_clusters

            return use_local_clusters(network)
        if self.simulated is None:
            return network
        from bevel_tui.network.needed_ranges import admit_sandbox

        clusters = tuple(cluster.model_copy(update={"kubeconfig": None}) for cluster in network.clusters)
        return admit_sandbox(network.model_copy(update={"clusters": clusters}))

    def estimate(self, network: Network) -> Forecast:
        """Return what a deployment would use, as far as that is known without reading the clusters."""
        from bevel_tui.plan.forecast import forecast_new_network

        return forecast_new_network(self.adapt_network(network))

    async def read_forecast(self, network: Network) -> Forecast:
        """Return what a deployment would use now, or the estimate with a warning if the clusters cannot be read."""
        from bevel_tui.views.review.review_facts import add_read_error

        try:
            return await previews.read_forecast(self.adapt_network(network), self.make_options(journal=False))
        except BevelError as error:
            return add_read_error(self.estimate(network), error)

    @property
    def can_read_clusters(self) -> bool:
        """Whether the clusters exist, and the survey has found none that is unreachable or needs a login."""
        from bevel_tui.views.review.confirmation_text import targets

        network = self.draft.evaluate().network
        if network is None or self.is_local:
            return False
        if network.consortium is not None and not all(one.signing_key for one in network.organizations):
            return False  # a preview would be refused until the founder's key has been created
        return all(self.rows[context].state == "reachable" for _, context in targets(network) if context in self.rows)

    def default_path(self) -> Path:
        """Return the default path for saving the preset."""
        return self.saved or self.output or Path(f"{self.draft.get(('name',))}.yaml")

    def command(self, consent: Iterable[str] = ()) -> str:
        """Return the equivalent `bevel-tui deploy` command. `consent` lists the names for `--allow-destructive`."""
        arguments = []
        if self.source == "simulated" and not self.is_running:
            arguments.append("--sandbox")
        elif self.is_local:
            arguments.append("--local")
        elif self.kubeconfig:
            arguments += ["--kubeconfig", self.kubeconfig]
        for name in ("charts", "gateway_charts"):
            if source := self.run_settings.get(name):
                arguments += [f"--{name.replace('_', '-')}", strip_credentials(source)]
        for name in consent:
            arguments += ["--allow-destructive", name]
        return " ".join(("bevel-tui deploy", spell_preset(str(self.default_path())), *map(quoted, arguments)))

    async def close(self) -> None:
        """Stop the simulated clusters."""
        self.use_sandbox(False)
        handle = self.sandbox
        self.sandbox = None
        if handle is not None:
            await handle.stop()


def has_contexts(paths: Iterable[Path]) -> bool:
    """Return whether any kubeconfig file exists. The files are not parsed, because that would slow down startup."""
    return any(path.is_file() for path in paths)
