"""Shell text: quoting for commands that users paste, and the scripts that pods run.

All values from users and clusters are quoted here. Long scripts are files, so that shellcheck reads them.
"""

from __future__ import annotations

import re
from functools import cache
from pathlib import Path

from bevel_tui.locations import find_local_kubeconfig

#: characters that need no quotes in POSIX shells and PowerShell
_WORD = re.compile(r"[A-Za-z0-9_./:=+%-][A-Za-z0-9_./:=+%@-]*")
#: characters that some shells interpret inside double quotes
_READ = re.compile(r"[$`\"\\!%]")
#: placeholder for a kubeconfig context that is not known yet; see `in_context`
_PLACE_HOLDER = re.compile(r"(--(?:kube-)?context) CONTEXT\b")


@cache
def read_script(module_file: str, name: str) -> str:
    """The script `name` beside the module whose ``__file__`` is given, without the lines for shellcheck."""
    lines = Path(module_file).with_name(name).read_text("utf-8").splitlines(keepends=True)
    return "".join(line for line in lines if not line.lstrip().startswith("# shellcheck "))


def quoted(text: object) -> str:
    """One word of a command line. Every POSIX shell reads it as exactly `text`.

    PowerShell reads it in the same way unless `text` has control characters or both kinds of quotation marks. Control
    characters are escaped, so that the command can be printed on a terminal. Final newlines are lost in that case.
    """
    argument = str(text)
    if _WORD.fullmatch(argument):
        return argument
    if argument and not argument.isprintable():
        return f"\"$(printf '{''.join(map(_escape_character, argument))}')\""
    if "'" not in argument:
        return f"'{argument}'"
    return f'"{argument}"' if not _READ.search(argument) else "'" + argument.replace("'", "'\"'\"'") + "'"


def _escape_character(char: str) -> str:
    """A character in the format of printf."""
    if char == "%":
        return "%%"
    if char.isprintable() and char not in "'\\":
        return char
    return "".join(f"\\{byte:03o}" for byte in char.encode("utf-8", "surrogateescape"))


def kubectl(context: str | None, namespace: str | None = None, *, kubeconfig: str | None = None) -> str:
    """The beginning of a kubectl command for one context; without `context` it is the current one."""
    return _start_command("kubectl", "--context", context, namespace, kubeconfig)


def helm(context: str | None, namespace: str | None = None, *, kubeconfig: str | None = None) -> str:
    """The beginning of a helm command for one context; without `context` it is the current one."""
    return _start_command("helm", "--kube-context", context, namespace, kubeconfig)


def _start_command(tool: str, flag: str, context: str | None, namespace: str | None, kubeconfig: str | None) -> str:
    options = (("--kubeconfig", kubeconfig or find_local_kubeconfig(context or "")), (flag, context), ("-n", namespace))
    return " ".join([tool, *(f"{name} {quoted(value)}" for name, value in options if value)])


def in_context(text: str, context: str) -> str:
    """Replace the placeholder ``--context CONTEXT`` in the commands of `text` with this context.

    kubectl and Helm do not find the kubeconfig of a local cluster by themselves, so it is named.
    """
    local_kubeconfig = find_local_kubeconfig(context)
    option = f"--kubeconfig {quoted(local_kubeconfig)} " if local_kubeconfig else ""
    return _PLACE_HOLDER.sub(lambda found: f"{option}{found[1]} {quoted(context)}", text)


def use_kubeconfig(text: str, kubeconfig: str | None) -> str:
    """Insert a kubeconfig into the kubectl, helm and restore commands of `text` that name a context. None: `text` unchanged."""
    if kubeconfig:
        for tool, option in (("kubectl", "--context"), ("helm", "--kube-context")):
            text = text.replace(f"{tool} {option}", f"{tool} --kubeconfig {quoted(kubeconfig)} {option}")
        text = text.replace("KEY-FILE --context", f"KEY-FILE --kubeconfig {quoted(kubeconfig)} --context")
    return text
