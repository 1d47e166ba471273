"""The commands that bevel-tui suggests, as values. This is the only way to build a command for a cluster or a network.

A rule says what to run, without knowing how this machine reaches the cluster. `CommandAccess` is added at the end, and
`ShellCommand.render` produces the text. `advised_record` reads it back from stored results. `ShellCommand.spell` also
adds the options of the running command line, for text that the user is about to read.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Literal, NamedTuple, get_args

from bevel_tui.records.invocation import KEPT_OPTIONS, RETRY_OPTIONS, SELECTION, Invocation, get_invocation
from bevel_tui.system.locations import expand_home, find_local_kubeconfig
from bevel_tui.text import shell

#: the effects that a command can have on a cluster, from least to most severe
CommandEffect = Literal["reads", "restarts", "changes", "destroys"]
_READING_VERBS = {
    "kubectl": {"api-resources", "auth", "config", "describe", "events", "get", "logs", "top", "version"},
    "helm": {"get", "history", "list", "status"},
    "bevel-tui": {
        "bundle",
        "certificates",
        "check",
        "ledger",
        "logs",
        "dashboard",
        "diagnose",
        "doctor",
        "history",
        "plan",
        "report",
        "status",
    },
}
_CONTEXT_OPTIONS = {"kubectl": "--context", "helm": "--kube-context"}
#: kinds whose deletion is irreversible, because they contain data, keys or other objects
_DATA_KINDS = (
    "pv",
    "persistentvolume",
    "namespace",
    "ns",
    "secret",
    "volumeattachment",
    "crd",
    "customresource",
    "node",
)
#: commands whose positional arguments are their own, so that only --preset can select the network
_WITH_ARGUMENTS = ("contract", "handoff", "ledger")
#: the commands that are of use without a deployed network
_WITHOUT_DEPLOYMENT = frozenset(
    {
        "deploy",
        "doctor",
        "export",
        "help",
        "images",
        "import",
        "paths",
        "plan",
        "presets",
        "report",
        "sandbox",
        "schema",
    }
)
#: stands for the user's own preset or network, until `ShellCommand.complete` replaces it
ANY_PRESET = "FILE"


class CommandAccess(NamedTuple):
    """How this machine reaches a cluster. bevel-tui needs only the shared kubeconfig, because presets name the others."""

    context: str
    cluster_kubeconfig: str | None = None
    shared_kubeconfig: str | None = None
    #: the file that this run connects with; unlike the others, it takes precedence over that of a local cluster
    connected_kubeconfig: str | None = None

    @property
    def kubeconfig(self) -> str | None:
        """The file that defines the context, unless that is the default one."""
        file = self.connected_kubeconfig or find_local_kubeconfig(self.context)
        return str(file or self.cluster_kubeconfig or self.shared_kubeconfig or "") or None


@dataclass(frozen=True, slots=True)
class ShellCommand:
    """A command line. `arguments` start with the verb, and are already quoted for a shell."""

    program: str
    arguments: tuple[str, ...]
    namespace: str | None = None
    #: the network that a bevel-tui command applies to, and the option that replaces its name
    network: str = ""
    preset_option: str = ""
    access: CommandAccess | None = None
    #: what to run if this command fails, what reads its output, and what to run after it has succeeded
    otherwise: ShellCommand | None = None
    pipe: ShellCommand | None = None
    then: ShellCommand | None = None
    #: whether it continues the running command's change, and which options of that command it must not keep
    is_retry: bool = False
    omitted: tuple[str, ...] = ()

    @property
    def verb(self) -> str:
        return self.arguments[0] if self.arguments else ""

    @property
    def subcommand(self) -> str:
        """The verb of a bevel-tui command, or "" for any other program."""
        return self.verb if self.program == "bevel-tui" else ""

    @property
    def is_repair(self) -> bool:
        """Whether this is a `repair_command`."""
        return self.subcommand == "deploy" and "--repair" in self.arguments

    @property
    def needs_clusters(self) -> bool:
        """Whether any step is only of use if the clusters of the running command still exist."""
        return any(
            step.program in _CONTEXT_OPTIONS
            or step.is_repair
            or (step.subcommand and (step.verb not in _WITHOUT_DEPLOYMENT or "--diff" in step.arguments))
            for step in self.steps
        )

    @property
    def steps(self) -> list[ShellCommand]:
        """This command and all that are chained to it."""
        chained = filter(None, (self.otherwise, self.pipe, self.then))
        return [self, *(step for command in chained for step in command.steps)]

    @property
    def effect(self) -> CommandEffect:
        """The most severe effect of the steps."""
        return max(map(_classify_step, self.steps), key=get_args(CommandEffect).index)

    @property
    def deployed_network(self) -> str | None:
        """The network that one of the steps deploys, or previews a deployment of."""
        return next((step.network for step in self.steps if step.subcommand in {"deploy", "close", "plan"}), None)

    def and_then(self, command: ShellCommand) -> ShellCommand:
        """Return a command that also runs `command` if everything before it has succeeded."""
        return replace(self, then=self.then.and_then(command) if self.then else command)

    def bind(self, access: CommandAccess | None) -> ShellCommand:
        """Return the command for a cluster. If it already has a context, it only gains the kubeconfig that defines it."""
        chained = (self.otherwise, self.pipe, self.then)  # a step without access gets this one's when it is rendered
        otherwise, pipe, then = (step.bind(access) if step and step.access else step for step in chained)
        own = self.access
        if own and access and own.context:
            file = access.cluster_kubeconfig if own.context == access.context else None
            shared_file = own.shared_kubeconfig or access.shared_kubeconfig
            access = own._replace(cluster_kubeconfig=own.cluster_kubeconfig or file, shared_kubeconfig=shared_file)
        return replace(self, access=access or own, otherwise=otherwise, pipe=pipe, then=then)

    def for_context(self, context: str | None, kubeconfig: str | None = None) -> ShellCommand:
        """Return the command for a context in `kubeconfig`, or for the current context if `context` is None."""
        return self.bind(CommandAccess(context or "", connected_kubeconfig=kubeconfig))

    def without(self, *flags: str) -> ShellCommand:
        """Return a command that does not keep these options of the running command."""
        return replace(self, omitted=(*self.omitted, *flags))

    def complete(self, invocation: Invocation) -> ShellCommand:
        """Return the command with the options of `invocation` that it needs. Its own options take precedence."""
        chained = {}
        for name, step in (("otherwise", self.otherwise), ("pipe", self.pipe), ("then", self.then)):
            if step is not None:
                chained[name] = self._pass_on(step).complete(invocation)
        command = replace(self, otherwise=chained.get("otherwise"), pipe=chained.get("pipe"), then=chained.get("then"))
        if self.subcommand and not (self.verb == "restore" and self.access):
            return _keep_options(command, invocation)
        if self.access is None or self.access.kubeconfig:
            return command
        file = invocation.find_kubeconfig(self.access.context)
        return replace(command, access=self.access._replace(cluster_kubeconfig=file))

    def spell(self) -> str:
        """Return the line for the user to paste, with the options of the running command."""
        return self.complete(get_invocation()).render()

    def _pass_on(self, step: ShellCommand) -> ShellCommand:
        return replace(step, access=step.access or self.access, preset_option=step.preset_option or self.preset_option)

    def render(self) -> str:
        """Return the command line. Without access, it has the placeholder CONTEXT."""
        text = " ".join(filter(None, self._list_words(self.access or CommandAccess("CONTEXT"))))
        for operator, command in (("|", self.pipe), ("||", self.otherwise), ("&&", self.then)):
            if command is None:
                continue
            following = self._pass_on(command).render()
            if operator == "&&" and self.otherwise:
                text = f"({text})"
            text += (
                f" {operator} ({following})" if command.otherwise and not command.then else f" {operator} {following}"
            )
        return text

    def _list_words(self, access: CommandAccess) -> tuple[str, ...]:
        if self.subcommand == "restore" and self.access and "--context" not in self.arguments:
            file = f"--kubeconfig {shell.quoted(access.kubeconfig)}" if access.kubeconfig else ""
            return self.program, *self.arguments, file, "--context", shell.quoted(access.context)
        if self.subcommand:
            file = f"--kubeconfig {shell.quoted(access.shared_kubeconfig)}" if access.shared_kubeconfig else ""
            file = "" if "--kubeconfig" in self.arguments else file
            return (
                self.program,
                self.verb,
                self.network and (self.preset_option or self.network),
                *self.arguments[1:],
                file,
            )
        # `kubectl config` works on the whole kubeconfig, unless --minify limits it to one context
        if self.program in _CONTEXT_OPTIONS and (self.verb != "config" or "--minify" in self.arguments):
            return self.program, *self._list_cluster_options(access), *self.arguments
        return self.program, *self.arguments

    def _list_cluster_options(self, access: CommandAccess) -> list[str]:
        file = access.kubeconfig
        if file and file.startswith("~"):  # the shell does not expand it in quotes, and neither do kubectl and Helm
            file = str(expand_home(file))
        options = (("--kubeconfig", file), (_CONTEXT_OPTIONS[self.program], access.context), ("-n", self.namespace))
        return [f"{name} {shell.quoted(value)}" for name, value in options if value]


def _keep_options(command: ShellCommand, invocation: Invocation) -> ShellCommand:
    """Add the network and the options of `invocation` to one bevel-tui command."""
    flags = set(KEPT_OPTIONS.get(" ".join(command.arguments[:2])) or KEPT_OPTIONS.get(command.verb, ()))
    if invocation.is_rehearsal and command.verb not in ("deploy", "plan"):
        return command  # with the preset of a rehearsal, it would act on the real clusters
    flags.difference_update(command.omitted)
    if command.access and command.access.shared_kubeconfig:
        flags.discard("--kubeconfig")
    # A command with its own context is about that cluster, which may be outside the user's selection.
    is_selecting = bool(invocation.preset) and "--preset" in flags and "--context" not in command.arguments
    if command.verb == "doctor" and invocation.is_name:  # it needs a preset, and does not look up networks
        is_selecting = False
    if not is_selecting:
        if not command.is_retry:  # without them, a retry would act on more than the user has selected
            flags.difference_update(SELECTION)
    elif invocation.has_edits and command.verb == "deploy" and command.network == invocation.network:
        flags.discard("--domain")
        if invocation.lookup_kubeconfig and "--kubeconfig" not in command.arguments:
            file = shell.quoted(invocation.lookup_kubeconfig)
            command = replace(command, arguments=(*command.arguments, "--kubeconfig", file))
    elif _needs_preset(command, invocation):
        command = _select_preset(command, invocation)
    elif command.network and not command.preset_option:
        flags.discard("--domain")  # it requires a preset file
    if command.is_retry:
        flags.update(set(RETRY_OPTIONS.get(command.verb, ())).difference(command.omitted))
    kept = invocation.format_options(flags, command.arguments)
    if is_selecting and _drops_file(command, invocation) and "--context" in flags:
        kept += (word for context in invocation.file_contexts for word in ("--context", shell.quoted(context)))
    if command.network:
        return replace(command, arguments=(command.verb, *kept, *command.arguments[1:]))
    return replace(command, arguments=(*command.arguments, *kept))


def _drops_file(command: ShellCommand, invocation: Invocation) -> bool:
    """Return whether a command finds the running command's network by its name, without the file that selected it."""
    return bool(command.network) and command.network == invocation.network and not command.preset_option


def _needs_preset(command: ShellCommand, invocation: Invocation) -> bool:
    """Return whether a command has no network yet, or has a name that bevel-tui would not find."""
    if command.preset_option or "--preset" in command.arguments:
        return False
    if command.network in ("", ANY_PRESET) or invocation.is_rehearsal:
        return True
    if command.verb == "deploy" and invocation.subcommand not in ("deploy", "plan") and invocation.has_option("--as"):
        return False  # with a file, --as would also give up the operator's other organizations
    return bool(invocation.cluster_kubeconfigs) and invocation.network in ("", command.network)


def _select_preset(command: ShellCommand, invocation: Invocation) -> ShellCommand:
    preset = shell.quoted(invocation.preset)
    if command.verb in _WITH_ARGUMENTS:
        return replace(command, arguments=(*command.arguments, "--preset", preset))
    option = preset if invocation.is_name else spell_preset(invocation.preset)
    return replace(command, network=command.network or ANY_PRESET, preset_option=option)


def spell_preset(preset: str) -> str:
    """Return the words that select a preset. As an argument, a bare name would select a deployed network first."""
    is_path = any(character in preset for character in "./") and not preset.startswith("-")
    return shell.quoted(preset) if is_path else f"--preset {shell.quoted(preset)}"


def _classify_step(step: ShellCommand) -> CommandEffect:
    target = step.arguments[1].lower() if len(step.arguments) > 1 else ""
    if step.program in {"curl", "dig", "openssl"} or step.verb in _READING_VERBS.get(step.program, ()):
        return "reads"
    if step.verb in {"uninstall", "destroy"}:
        return "destroys"
    if step.verb == "delete" and ("--force" in step.arguments or target.startswith(_DATA_KINDS)):
        return "destroys"
    if (step.verb, target) in {("delete", "pod"), ("delete", "pods"), ("rollout", "restart")}:
        return "restarts"
    return "reads" if (step.verb, target) == ("rollout", "status") else "changes"


def kubectl(namespace: str | None, words: str) -> ShellCommand:
    """Return a kubectl command. Values in `words` must already be quoted for a shell.

    The `words` in the knowledge base can start with ``-n NAMESPACE``.
    """
    arguments = shell.SHELL_WORD.findall(words)
    if arguments[:1] == ["-n"]:
        _, namespace, *arguments = arguments
    return ShellCommand("kubectl", tuple(arguments), namespace)


def bevel_tui_command(network: str, words: str = "deploy") -> ShellCommand:
    """Return a bevel-tui command that uses the preset stored in a network's clusters."""
    return ShellCommand("bevel-tui", tuple(shell.SHELL_WORD.findall(words)), network=network)


def next_command(words: str) -> ShellCommand:
    """Return a bevel-tui command for the preset or network that the user has selected."""
    return bevel_tui_command("", words)


def retry_command(subcommand: str = "") -> ShellCommand:
    """Return the command that continues the running one, with its consents. `plan` passes the `subcommand` deploy."""
    invocation = get_invocation()
    arguments = (subcommand or invocation.subcommand, *map(shell.quoted, invocation.arguments))
    return ShellCommand("bevel-tui", arguments, is_retry=True)


def repair_command(network: str) -> ShellCommand:
    """Return the command that undoes a network's drift and recreates what is missing, and changes nothing else."""
    return bevel_tui_command(network, "deploy --repair").without("--source-ranges")


DEPLOY = bevel_tui_command(ANY_PRESET)
REPAIR = repair_command(ANY_PRESET)
BACK_UP_VOLUMES = next_command("backup --volumes copy --new-key volumes-key.txt")
CHECK = next_command("check")
DIAGNOSE = next_command("diagnose")
STATUS = next_command("status")


def build_json_request(url: str, body: str) -> ShellCommand:
    """Return the curl command that posts a JSON document."""
    return ShellCommand("curl", ("-s", "-H", "'Content-Type: application/json'", "-d", shell.quoted(body), url))


def build_rollback(release: str, namespace: str, revision: int) -> ShellCommand:
    """Return the command that reapplies a revision, which only restarts pods whose template differs from it.

    Helm 4 needs --force-conflicts to overwrite changes made by others. Helm 3 has no such option and always does.
    """
    rollback = ShellCommand("helm", ("rollback", shell.quoted(release), str(revision)), namespace)
    return replace(rollback, arguments=(*rollback.arguments, "--force-conflicts"), otherwise=rollback)
