"""The command line that is running, and which of its options a suggested command keeps.

The CLI stores it once, so that code that raises an error only has to say which command comes next. Python programs and
the wizard have none, and get commands with placeholders.
"""

from __future__ import annotations

from collections.abc import Collection
from contextvars import ContextVar
from typing import NamedTuple

from bevel_tui.text.shell import quoted

#: options that refine the choice of a network, and mean something else or nothing without it
SELECTION = ("--as", "--context", "-n", "--domain")
_ACCESS = ("--kubeconfig",)
_NETWORK = ("--preset", *SELECTION, *_ACCESS)
_CHARTS = ("--charts", "--gateway-charts")
_CONSENTS = ("--allow-destructive", "--forget-cluster")

#: the options that each command takes over from whichever command suggests it
KEPT_OPTIONS: dict[str, tuple[str, ...]] = {
    "deploy": (*_NETWORK, "--source-ranges", *_CHARTS, "--sandbox"),
    "plan": (*_NETWORK, "--source-ranges", *_CHARTS),
    **dict.fromkeys(("rollback", "close", "doctor", "contract deploy"), (*_NETWORK, *_CHARTS)),
    "images": ("--preset", *SELECTION, *_CHARTS),
    "export": ("--preset", *SELECTION, "--source-ranges", *_CHARTS),
    **dict.fromkeys(("status", "check", "diagnose", "dashboard", "dns", "certificates", "bundle"), _NETWORK),
    **dict.fromkeys(("history", "renew", "backup", "destroy", "connect", "ledger"), _NETWORK),
    **dict.fromkeys(("contract invoke", "contract query", "handoff key", "handoff export", "handoff import"), _NETWORK),
    **dict.fromkeys(("restore", "cleanup", "adopt", "import"), _ACCESS),
}
#: The further options of the commands that can be repeated safely. A consent was given for one change, so only the
#: command that continues this change keeps it.
RETRY_OPTIONS: dict[str, tuple[str, ...]] = {
    "deploy": (*_CONSENTS, "--set-owner", "--corrections", "--repair", "--ignore-links", "--local", "--yes"),
    "rollback": (*_CONSENTS, "--ignore-links", "--dry-run", "--yes"),
    "destroy": (*_CONSENTS, "--purge-data", "--yes"),
    "close": ("--dry-run", "--yes"),
    "renew": ("--within", "--ca", "--new-key", "--dry-run", "--allow-destructive", "--yes"),
    "restore": (
        "--key",
        "--context",
        "--vault",
        "--storage-class",
        "--without-volumes",
        "--allow-destructive",
        "--yes",
    ),
    "cleanup": ("--context", "--allow-destructive", "--yes"),
}
#: an option -> those that would contradict it
_CONFLICTS = {"--local": ("--context", *_ACCESS), "--sandbox": _ACCESS, "--as": ("-n",)}


class Invocation(NamedTuple):
    """A parsed command line. Its values are not quoted."""

    subcommand: str = ""
    #: the positional arguments of a command that does not select a network, such as the file to restore
    arguments: tuple[str, ...] = ()
    #: the options with their values, which are empty for a flag
    options: tuple[tuple[str, str], ...] = ()
    #: the file or name that selects the network, and whether the clusters are searched for that name
    preset: str = ""
    is_name: bool = False
    #: whether that file has changes that are not deployed, so that no repair may use it
    has_edits: bool = False
    #: a kubeconfig in which the network is found by name, if every cluster has its own; the stored preset names the others
    lookup_kubeconfig: str = ""
    #: the contexts for which the preset names a kubeconfig, each with that file
    cluster_kubeconfigs: tuple[tuple[str, str], ...] = ()
    #: the name of the selected network, once it has been loaded
    network: str = ""
    #: the contexts that the file selects, if the name alone could also find a network in another context
    file_contexts: tuple[str, ...] = ()

    @property
    def is_rehearsal(self) -> bool:
        """Whether the clusters are simulated and end with this command, so that no other command can reach them."""
        return self.has_option("--sandbox")

    def has_option(self, *flags: str) -> bool:
        """Return whether any of these options was given."""
        return any(flag in flags for flag, _ in self.options)

    def find_kubeconfig(self, context: str) -> str | None:
        """Return the file in which this run finds a context, unless that is the default one."""
        return dict(self.cluster_kubeconfigs).get(context) or dict(self.options).get("--kubeconfig")

    def format_options(self, flags: Collection[str], present: Collection[str]) -> list[str]:
        """Return the given options among `flags` as shell words, for a command that already has the words `present`."""
        omitted = set(present)
        for flag, conflicting in _CONFLICTS.items():
            is_kept_mode = flag not in SELECTION and flag in flags and self.has_option(flag)
            if flag in present or is_kept_mode:
                omitted.update(conflicting)
        words: list[str] = []
        for flag, value in self.options:
            if flag in flags and flag not in omitted:
                words += (flag, quoted(value)) if value else (flag,)
        return words


_CURRENT: ContextVar[Invocation | None] = ContextVar("invocation", default=None)


def get_invocation() -> Invocation:
    """Return the running command line, which is empty outside the CLI."""
    return _CURRENT.get() or Invocation()


def set_invocation(invocation: Invocation | None) -> None:
    """Store the running command line for this task and those that it starts."""
    _CURRENT.set(invocation)
