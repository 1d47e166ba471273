"""Actions on a running network, started from the home screen or the dashboard.

Each action prompts for its input, asks for confirmation and calls `api`, and it also shows the equivalent command. No
preset file is needed because the preset is stored in the clusters.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from contextlib import aclosing, suppress
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from bevel_tui import api
from bevel_tui.api.inventory import read_deployed
from bevel_tui.api.previews import preview_removal
from bevel_tui.backup import backup_folder
from bevel_tui.clusters.local_networks import is_local
from bevel_tui.network.wizard import tables
from bevel_tui.plan.change_list.preset_rows import list_preset_edits
from bevel_tui.platforms.registry import platform
from bevel_tui.records.errors import BevelError
from bevel_tui.renewal.progress_text import describe_renewal, list_next_steps
from bevel_tui.text.display.state_labels import clean, few, plural, strip_styles
from bevel_tui.text.shell import quoted
from bevel_tui.text.yaml_paths import YamlPath
from bevel_tui.ui.activity import start_activity
from bevel_tui.ui.deployment.run_screen import DeployScreen
from bevel_tui.ui.deployment.session import Deployment
from bevel_tui.ui.network_keys import MENU
from bevel_tui.ui.typed_path import read_typed_path
from bevel_tui.ui.widgets.choice import ChoiceList
from bevel_tui.ui.widgets.dialog import (
    CLOSE,
    NOT_NOW,
    Dialog,
    DialogButton,
    DialogQuestion,
    QuestionDialog,
    ask_consent,
    make_no_button,
    make_yes_button,
    require,
    show_choice_dialog,
    show_dialog,
    show_errors,
)
from bevel_tui.ui.wizard.step import create_step_screen
from bevel_tui.ui.wizard.task_screen import TaskScreen
from bevel_tui.views.network_state import RESUME, NetworkState
from bevel_tui.views.review.change_list import list_preview_lines
from bevel_tui.views.review.confirmation_text import targets
from bevel_tui.views.review.effects import format_effect, list_needed_names

if TYPE_CHECKING:
    from textual.app import App

    from bevel_tui.backup.backup_file import Backup
    from bevel_tui.backup.decide.volume_requests import Volumes
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.network.model import Network
    from bevel_tui.records.renewal import Renewal
    from bevel_tui.ui.wizard.session import Setup

_DAY = 86400


class NetworkActions:
    """The actions available for a network, based on the preset stored in its clusters."""

    def __init__(
        self,
        app: App[int],
        setup: Setup,
        network: Network,
        *,
        simulated: bool = False,
        on_backup: Callable[[list[str]], None] | None = None,
    ) -> None:
        """`on_backup` receives the organizations whose backup has been recorded."""
        self._on_backup = on_backup
        self._app = app
        self._setup = setup
        self._network = setup.adapt_network(network)
        self._simulated = simulated
        self._name = network.name

    def _find_preset(self) -> Path | None:
        """Return a recently used preset file that exactly matches the deployed network, or None."""
        for path in (self._setup.saved, *(self._setup.recent.paths() if self._setup.recent is not None else ())):
            with suppress(BevelError):
                if path is not None and is_same_network(self._setup.adapt_network(api.load(str(path))), self._network):
                    return path
        return None

    def _build_command(self, verb: str, *options: str) -> str:
        return _join_command(self._setup.kubeconfig, verb, self._name, *options)

    def _describe_clusters(self) -> str:
        return ", ".join(f"{name} (context {context})" for name, context in targets(self._network))

    # ------------------------------------------------------------ edit and add

    def edit(self) -> None:
        """Open the review, which edits the network's settings."""
        self._load_answers(self._open_review)

    def restrict(self) -> None:
        """Open the review at the row that says who can connect."""
        self._load_answers(partial(self._open_review, ("access",)))

    def _open_review(self, focus: YamlPath | None = None) -> None:
        self._app.push_screen(create_step_screen("review", self._setup, focus=focus))

    def _load_answers(self, show: Callable[[], object]) -> None:
        """Load the network's preset into the wizard, then call `show`."""
        path = self._find_preset()
        self._setup.begin(api.load(str(path)) if path is not None else self._network, path)
        self._setup.lock_settings(self._network)
        show()

    def add(self) -> None:
        """Ask what to add to the network, then open the form for it on top of the review step."""
        offered = tables.list_platform_tables(self._network.platform.type)
        organizations = [organization.name for organization in self._network.organizations]

        def open_entry(table: tables.ListTable, organization: int = 0) -> None:
            def add_entry() -> None:
                self._open_review()
                root = tables.add_entry(self._setup.draft, table, organization)
                self._app.push_screen(
                    create_step_screen("organizations", self._setup, editing=True, focus=(*root, "name"))
                )

            self._load_answers(add_entry)

        def choose_owner(table: tables.ListTable) -> None:
            if table.is_by_organization:
                choice = ChoiceList(organizations, "", title=f"Add a {table.noun} to which organization?")
                show_dialog(self._app, choice, lambda name: open_entry(table, organizations.index(name)))
            else:
                open_entry(table)

        if len(offered) == 1:
            open_entry(offered[0])
            return
        answers = [
            DialogButton(str(n), each.noun.capitalize(), partial(choose_owner, each))
            for n, each in enumerate(offered, 1)
        ]
        show_choice_dialog(
            self._app, f"Add to {self._name}", "You can review the changes before they are deployed.", *answers
        )

    # ------------------------------------------------------------ renew

    def renew(self) -> None:
        """Ask for a number of days, list the certificates that expire within that time, and renew them once confirmed."""
        record = platform(self._network.platform.type)
        if record.certificates() is None:
            self._app.notify(f"There is nothing to renew: {record.title} uses keys that never expire.")
            return

        def find_input_error(answers: list[str]) -> str | None:
            is_valid = answers[0].isascii() and answers[0].isdecimal() and 0 < int(answers[0]) < 100_000
            return None if is_valid else "Enter a number of days."

        title = f"Renew certificates in {self._name}"
        text = "The keys stay the same. You can review the list before anything is renewed."
        question = DialogQuestion("Renew certificates expiring within (days)", "90")
        dialog = QuestionDialog(title, text, [question], verb="List", find_input_error=find_input_error)
        show_dialog(
            self._app,
            dialog,
            lambda answers: self._start(partial(self._list_renewals, int(answers[0])), "Reading the certificates"),
        )

    def _start(self, work: Callable[[], Awaitable[None]], label: str = "Previewing the changes") -> None:
        """Prepare a confirmation in the background, replacing any earlier one and showing any error in a dialog."""

        async def run() -> None:
            with show_errors(self._app):
                await work()

        start_activity(self._app, label, run, group="preview", restarts=True)

    async def _list_renewals(self, days: int) -> None:
        renewals = await api.due_renewals(self._network, days * _DAY, kubeconfig=self._setup.kubeconfig)
        others = "\n".join(strip_styles(describe_renewal(renewal)) for renewal in renewals if renewal.state != "due")
        due = [renewal for renewal in renewals if renewal.state == "due"]
        if due:
            self._confirm_renewal(days, due, others)
        else:
            text = others or f"None of your certificates expires within {plural(days, 'day')}."
            again = DialogButton("p", "Choose a longer period", self.renew)
            show_choice_dialog(self._app, "Nothing to renew", text, CLOSE, again)

    def _confirm_renewal(self, days: int, due: list[Renewal], others: str) -> None:
        command = self._build_command("renew", "--within", f"{days}d")
        names: dict[str, list[str]] = {}
        for renewal in due:
            names.setdefault(renewal.organization, []).append(renewal.name)
        parts = (
            f"The nodes in {self._describe_clusters()} will restart one at a time.",
            "\n".join(f"  {organization}: {few(identities, 8)}" for organization, identities in names.items()),
            others,
            f"Equivalent command: {command}",
        )
        start = partial(self._open_task, "Renewal", command, lambda task: self._renew(task, days, due))
        title = f"Renew {plural(len(due), 'identity', 'identities')}?"
        text = "\n\n".join(filter(None, parts))
        show_choice_dialog(self._app, title, text, NOT_NOW, make_yes_button("Renew", start))

    def _open_task(self, title: str, command: str, work: Callable[[TaskScreen], Awaitable[str]]) -> None:
        self._app.push_screen(TaskScreen(title, self._name, command, work, simulated=self._simulated))

    async def _renew(self, task: TaskScreen, days: int, due: list[Renewal]) -> str:
        renewing = api.renew(
            self._network,
            days * _DAY,
            kubeconfig=self._setup.kubeconfig,
            cancel=task.cancel,
            warn=lambda notice: task.warn(notice.text),
        )
        async with aclosing(renewing) as renewals:
            async for renewal in renewals:
                task.tell(describe_renewal(renewal))
        for sentence in list_next_steps(self._network, due):
            task.warn(sentence)
        return f"Renewed the certificates of {plural(len(due), 'identity', 'identities')}."

    # ------------------------------------------------------------ back up

    def back_up(self) -> None:
        """Ask for a folder, a public key and whether to include volumes, then write the backup."""

        def find_input_error(answers: list[str]) -> str | None:
            try:
                if answers[1]:
                    backup_folder.read_recipients([answers[1]])
            except BevelError as error:
                return error.message
            return None if answers[0] else "Enter the path to a folder."

        folder = DialogQuestion("Folder", f"{self._name}-backup")
        key = DialogQuestion("age or SSH public key, or key file", "", f"leave empty to create {self._name}-key.txt")
        text = "Each organization gets one encrypted file with its keys, genesis and certificates."
        dialog = QuestionDialog(
            f"Back up {self._name}", text, (folder, key), verb="Continue", find_input_error=find_input_error
        )
        show_dialog(self._app, dialog, lambda answers: self._ask_about_volumes(read_typed_path(answers[0]), answers[1]))

    def _ask_about_volumes(self, folder: Path, key: str) -> None:
        start = partial(self._start_backup, folder, key)
        show_choice_dialog(
            self._app,
            "Include the volumes?",
            f"A recovery needs the volumes in {self._describe_clusters()} that hold the only copy of some data.",
            DialogButton("r", "Copy those that a recovery needs; ask before a pause", partial(start, "needed")),
            DialogButton("w", "Without volumes; the nodes keep running", partial(start, "none")),
            DialogButton("c", "Copy all volumes; each node stops for the copy", partial(start, "copy"), danger=True),
            DialogButton("s", "Take VolumeSnapshots; each node stops briefly", partial(start, "snapshot"), danger=True),
        )

    async def _ask_to_pause(self, notes: Sequence[str]) -> bool:
        answer: asyncio.Future[DialogButton | None] = asyncio.get_running_loop().create_future()
        accept = make_yes_button("Save the volumes", lambda: None)
        dialog = Dialog("Pause writes?", "\n".join(notes), (accept, make_no_button("Save only the keys")))
        self._app.push_screen(dialog, answer.set_result)
        return await answer == accept

    def _start_backup(self, folder: Path, key: str, volumes: Volumes) -> None:
        async def work(task: TaskScreen) -> str:
            options = backup_folder.BackupOptions(
                recipients=keys, folder=folder, volumes=volumes, kubeconfig=self._setup.kubeconfig
            )
            if key_file is not None:
                task.tell(f"Created private key {key_file}")
            recorded = await backup_folder.write_backups(
                self._network, options, task.cancel, tell=task.tell, warn=task.warn, ask=self._ask_to_pause
            )
            if self._on_backup is not None:
                self._on_backup(recorded)
            key_note = f" Only {key_file} can decrypt it, so store that file separately." if key_file else ""
            return f"The backup is in {folder}.{key_note}"

        with show_errors(self._app):
            key_file, recipient = (None, key) if key else backup_folder.create_key(Path(f"{self._name}-key.txt"))
            keys = backup_folder.read_recipients([recipient])
            command = self._build_command("backup", "--to", recipient, "--folder", str(folder), "--volumes", volumes)
            self._open_task("Backup", command, work)

    def restore(self) -> None:
        """Restore an organization from a backup."""
        restore_backup(self._app, self._setup, self._name)

    # ------------------------------------------------------------ close, destroy and resume

    def close(self) -> None:
        """Ask for confirmation, then replace the network's insecure defaults, as `bevel-tui close` does."""
        if all(each.state == "existing" for each in self._network.organizations if each.managed):
            text = "These organizations were adopted. Close them with the tool that deployed them."
            self._app.notify(text, severity="warning")
            return
        text = "bevel-tui will generate new passwords and stop exposing admin APIs."
        text += f"\n\nEquivalent command: {self._build_command('close')}"
        self._start(partial(self._deploy_stored, "Close", self._setup.make_options(close=True), text))

    def resume(self) -> None:
        """Deploy the preset stored in the clusters, asking for confirmation first if this affects what is running."""
        self._start(partial(self._deploy_stored, "Resume", self._setup.make_options()))

    def _show_records(self) -> None:
        """Resume a deployment that is waiting for DNS records.

        Effects that are only notes need no confirmation, because the user has already confirmed what this deployment
        adds.
        """
        self._start(partial(self._deploy_stored, "Resume", self._setup.make_options(), confirms_notes=False))

    async def _deploy_stored(
        self, verb: str, options: RunOptions, text: str = "", *, confirms_notes: bool = True
    ) -> None:
        """Deploy the stored preset, asking for confirmation if `text` is given or the deployment has any effects."""
        deployed = await read_deployed(self._network, kubeconfig=self._setup.kubeconfig)
        if deployed is None:
            self._app.notify(
                "Only the original preset is stored in the clusters. Add any later changes to it.", severity="warning"
            )
            self.edit()
            return
        await self._confirm_deployment(deployed, verb, options, text, confirms_notes=confirms_notes)

    async def _confirm_deployment(
        self, deployed: Network, verb: str, options: RunOptions, text: str, *, confirms_notes: bool = True
    ) -> None:
        preview = await api.preview(deployed, replace(options, journal=False))
        dashboard = self._setup.hooks.dashboard
        watch = None if dashboard is None else lambda app: dashboard(app, self._setup, deployed)
        run = Deployment(network=deployed, options=replace(options, shown=preview.shown), watch=watch)
        start = partial(self._open_run, run)
        if text or any(confirms_notes or effect.kind != "note" for effect in preview.effects):
            effects = "\n".join(list_preview_lines(self._name, preview))
            yes = make_yes_button(verb, start)
            show_choice_dialog(self._app, f"{verb} {self._name}?", f"{effects}\n\n{text}".strip(), NOT_NOW, yes)
        else:
            start()

    def _open_run(self, deployment: Deployment) -> None:
        self._app.push_screen(DeployScreen(deployment))

    def destroy(self) -> None:
        """Ask whether to keep the data, have the user confirm by typing the network's name, and remove the network."""
        keep = DialogButton("k", "Stop: uninstall the nodes but keep the ledger data", self._confirm_removal)
        purge = DialogButton("p", "Also delete the ledger data and keys", self.purge, danger=True)
        show_choice_dialog(self._app, f"Stop or remove {self._name}", "You will be asked to confirm.", keep, purge)

    def _confirm_removal(self, *, purges: bool = False) -> None:
        options = self._setup.make_options(purge_data=purges)
        is_whole = all(organization.managed for organization in self._network.organizations)
        if is_whole and (not purges or is_local(self._network)):  # local clusters may be stopped
            self._confirm_by_name(options)
        else:
            self._start(partial(self._preview_removal, options))

    async def _preview_removal(self, options: RunOptions) -> None:
        """Ask for confirmation, showing which ledger a purge deletes, and the effects on other operators."""
        preview = await preview_removal(self._network, options)
        losses = [clean(format_effect(effect)) for effect in preview.effects]
        if preview.ledger:
            losses.insert(0, clean(preview.ledger))
        self._confirm_by_name(
            replace(options, shown=preview.shown, allow_destructive=list_needed_names(preview)), losses
        )

    def _confirm_by_name(self, options: RunOptions, losses: Sequence[str] = ()) -> None:
        name = self._name
        effect = "Volumes and keys are retained, and reused by the next deployment."
        flags = []
        if options.purge_data:
            effect = "Volumes, keys and namespaces will be permanently deleted."
            flags = ["--purge-data"]
        flags += [word for need in options.allow_destructive for word in ("--allow-destructive", need)]
        lines = (f"All nodes of {name} will be removed from {self._describe_clusters()}. {effect}", *losses, "")
        text = "\n".join((*lines, f"Equivalent command: {self._build_command('destroy', *flags)}"))

        def start(_names: list[str]) -> None:
            self._setup.forget(name)
            self._open_run(Deployment(network=self._network, options=options, destroy=True))

        names = [name, *options.allow_destructive]
        verb = "Destroy" if options.purge_data else "Stop"
        show_dialog(self._app, ask_consent(f"{verb} {name}", text, names, verb=verb), start)

    def purge(self) -> None:
        """Delete the network and its data, after asking for confirmation."""
        self._confirm_removal(purges=True)

    # ------------------------------------------------------------ the menu

    def show_menu(
        self, state: NetworkState, *, can_close: bool = False, watch: Callable[[], None] | None = None
    ) -> None:
        """Show a menu of the actions available in this state, with the likely next one first.

        `watch` is the callback that opens the dashboard.
        """
        text = f"{clean(state.text)}."
        if state.action == RESUME:
            answers = self._list_resume_buttons(state)
            text += f"\n\nEquivalent command: {self._build_command('deploy')}"
        else:
            answers = self._make_buttons(*(verb for verb in MENU if verb != "close" or can_close))
        if watch is not None and state.has_nodes:
            answers.append(DialogButton("w", "Open the dashboard", watch))
        show_choice_dialog(self._app, f"{self._name}: {state.word}", text, *answers)

    def _make_buttons(self, *verbs: str) -> list[DialogButton]:
        return [DialogButton(*MENU[verb], getattr(self, verb)) for verb in verbs]

    def _list_resume_buttons(self, state: NetworkState) -> list[DialogButton]:
        resume = DialogButton("r", "Resume: deploy the last preset", self.resume)
        if state.name == "waiting":
            resume = DialogButton("r", "Resume: show DNS records", self._show_records)
        answers = [resume, *self._make_buttons("edit")]
        if state.name == "stopped":
            return [*answers, DialogButton("p", "Purge: delete the ledger data and keys", self.purge, danger=True)]
        return answers + self._make_buttons("back_up", "restore", "destroy")


def _join_command(kubeconfig: str | None, *words: str) -> str:
    return " ".join(map(quoted, ("bevel-tui", *words, *(("--kubeconfig", kubeconfig) if kubeconfig else ()))))


def is_same_network(preset: Network, deployed: Network) -> bool:
    """Return whether a preset matches the deployed network."""
    return preset.name == deployed.name and not list_preset_edits(deployed, preset)


def restore_backup(app: App[int], setup: Setup, network: str = "") -> None:
    """Ask for a backup and its private key, and restore it.

    `network` is only used to suggest file names, because the backup may belong to a network that no longer exists.
    """
    opened: list[tuple[Backup, list[bytes]]] = []

    def find_input_error(answers: list[str]) -> str | None:
        file, key_file, passphrase = answers
        try:
            key_files = [read_typed_path(key_file)]
            opened.append(backup_folder.open_backup(read_typed_path(file), key_files, lambda _: passphrase))
        except BevelError as error:
            return error.message
        return None

    def confirm(answers: list[str]) -> None:
        _confirm_restore(app, setup, *opened[-1], read_typed_path(answers[0]), answers[1])

    name = network or "*"
    questions = (
        DialogQuestion("Organization's backup file", _find_newest(f"{name}-backup/*Z.age"), "path to an .age file"),
        DialogQuestion("Private key file", _find_newest(f"{name}-key*.txt")),
        DialogQuestion("Key passphrase, if any", secret=True),
    )
    text = "Only objects missing from the cluster are created."
    dialog = QuestionDialog("Restore a backup", text, questions, verb="Continue", find_input_error=find_input_error)
    show_dialog(app, dialog, confirm)


def _find_newest(pattern: str) -> str:
    return str(max(Path().glob(pattern), key=lambda path: path.stat().st_mtime, default=""))


def _confirm_restore(
    app: App[int], setup: Setup, backup: Backup, identities: list[bytes], file: Path, key_file: str
) -> None:
    def restore(answers: list[str]) -> None:
        context = answers[0]
        kubeconfig_file = backup_folder.choose_kubeconfig(backup, context, setup.kubeconfig)
        options = backup_folder.RestoreOptions(
            context=context, folder=file.parent, identities=identities, kubeconfig=kubeconfig_file
        )
        network = backup_folder.find_backed_up_network(backup)

        async def work(task: TaskScreen) -> str:
            await backup_folder.restore_files(backup, options, tell=task.tell, warn=task.warn)
            if network:
                return f"Restored {backup.organization}. To start its nodes, press Esc and deploy the network."
            return f"Restored {backup.organization}. To start its nodes, deploy the network."

        def offer_deployment(_: None) -> None:
            if task.state == "ok" and network is not None:
                review = partial(_review_restored, app, setup, network, backup.cluster, context)
                start_activity(app, "Reading the network", review)

        command = _join_command(kubeconfig_file, "restore", str(file), "--key", key_file, "--context", context)
        simulated = setup.simulated is not None
        task = TaskScreen("Restore", backup.network, command, work, can_stop=False, simulated=simulated)
        app.push_screen(task, offer_deployment)

    text = f"{backup.organization} in network {backup.network}, backed up {backup.taken}, with {plural(len(backup.volumes), 'volume')}."
    question = DialogQuestion("Restore to this context", backup.context)
    dialog = QuestionDialog("Restore?", text, [question], verb="Restore", find_input_error=require("Enter a context."))
    show_dialog(app, dialog, restore)


async def _review_restored(app: App[int], setup: Setup, backed_up: Network, cluster: str, context: str) -> None:
    """Open the review step for a restored network, preferring the preset in its clusters, which may be newer."""

    def move(network: Network) -> Network:
        clusters = (c.model_copy(update={"context": context}) if c.name == cluster else c for c in network.clusters)
        return network.model_copy(update={"clusters": tuple(clusters)})

    network = move(backed_up)
    with suppress(BevelError):  # the review step reports unreachable clusters
        network = move(await read_deployed(network, kubeconfig=setup.kubeconfig) or network)
    NetworkActions(app, setup, network).edit()
