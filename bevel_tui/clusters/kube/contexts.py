"""Contexts of the merged kubeconfig files. The module only reads files and does not use the network.

Merging follows kubectl. $KUBECONFIG is a list of files, and missing ones are skipped. The first file that defines a
name wins. Relative paths are relative to the file that contains them. --kubeconfig selects one file without merging.

A pipe is read once. A file is parsed again if it has changed, because other programs renew the tokens in it.
"""

from __future__ import annotations

import difflib
import functools
import os
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, NamedTuple

from bevel_tui import locations
from bevel_tui.clusters.kube.server_kubeconfigs import advise_missing_kubeconfig, advise_private_copy
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import JsonView
from bevel_tui.records.preset_problem import printable
from bevel_tui.records.text.bounded_parsers import TooComplexError, check_yaml
from bevel_tui.records.text.text_files import NotTextError, read_text

#: the section of an entry (``clusters``, ``users``, ``contexts``), and its name
EntryKey = tuple[str, str]

#: keys whose values are paths relative to the kubeconfig that holds them
_PATHS = {"clusters": ("certificate-authority",), "users": ("client-certificate", "client-key", "tokenFile")}

#: a file of 5,000 contexts with their certificates has about 20 MB, and with plugins 300,000 values
MAX_SIZE = 24 << 20
_MAX_VALUES = 500_000
#: characters up to which a syntax error is explained; the parser that does so is too slow for more
_MAX_EXPLAINED = 1 << 20

#: types of the values in a kubeconfig (client-go, tools/clientcmd/api/v1/types.go). A list with one member means a list
#: of that type; a mapping with the key "*" accepts any key. Keys that are missing here are ignored, as in kubectl.
_EXEC: dict[str, object] = {
    "command": str,
    "args": [str],
    "env": [{"name": str, "value": str}],
    "apiVersion": str,
    "installHint": str,
    "provideClusterInfo": bool,
    "interactiveMode": str,
}
_EXTENSIONS = [{"name": str}]
_TYPES: dict[str, object] = {
    "cluster": {
        **dict.fromkeys(("server", "tls-server-name", "certificate-authority", "certificate-authority-data"), str),
        "proxy-url": str,
        "insecure-skip-tls-verify": bool,
        "disable-compression": bool,
        "extensions": _EXTENSIONS,
    },
    "context": {**dict.fromkeys(("cluster", "user", "namespace"), str), "extensions": _EXTENSIONS},
    "user": {
        **dict.fromkeys(("client-certificate", "client-certificate-data", "client-key", "client-key-data"), str),
        **dict.fromkeys(("token", "tokenFile", "username", "password", "as", "as-uid"), str),
        "as-groups": [str],
        "as-user-extra": {"*": [str]},
        "auth-provider": {"name": str, "config": {"*": str}},
        "exec": _EXEC,
        "extensions": _EXTENSIONS,
    },
}
_BODIES = {"clusters": "cluster", "users": "user", "contexts": "context"}
_WORDS = {str: "string", bool: "boolean (true or false, without quotation marks)"}


class Context(NamedTuple):
    """One context, with the data to show it and to find duplicates. `server` is the URL of the API server."""

    name: str
    cluster: str
    user: str
    server: str
    namespace: str | None
    file: Path
    insecure: bool = False


class ContextChoice(NamedTuple):
    """A context of a kubeconfig. `kubeconfig` is its file; None: the files of the command."""

    context: str
    kubeconfig: str | None = None

    @classmethod
    def to(cls, context: str, kubeconfig: str | None) -> ContextChoice:
        """Return the same way for the same file, whether it is named or the default."""
        if not kubeconfig:
            return cls(context)
        path = Path(kubeconfig).expanduser().absolute()
        return cls(context) if kubeconfig_paths() == (path,) else cls(context, str(path))


class ShadowedContext(NamedTuple):
    """A context that merging changes or breaks.

    `winner`, an earlier file, has an entry of the same name in `section` (``contexts``, ``clusters``, ``users``), so
    the context `name` of `file` uses the entry of the wrong file.
    """

    name: str
    file: Path
    section: str
    entry: str
    winner: Path


_NAMED_IN = (
    "Correct the path, which comes from one of these sources: --kubeconfig, $BEVEL_TUI_KUBECONFIG, the preset (clusters[].kubeconfig), the "
    "settings file (`bevel-tui paths` shows where it is)."
)


@dataclass(frozen=True, slots=True)
class Kubeconfig:
    """A merged kubeconfig. `files` are the files that were read."""

    files: tuple[Path, ...]
    current: str | None
    contexts: tuple[Context, ...]
    #: the file of each entry
    sources: Mapping[EntryKey, Path] = field(repr=False)
    #: the `cluster`, `user` or `context` of each entry, with absolute paths
    entries: Mapping[EntryKey, JsonView] = field(repr=False)
    #: contexts that merging changes
    hidden: tuple[ShadowedContext, ...] = ()
    #: the argument of `read`
    explicit: str | None = None

    def context(self, name: str) -> Context:
        """Return the context of that name. Raises BevelError(CONTEXT_UNKNOWN) that lists the known contexts."""
        for context in self.contexts:
            if context.name == name:
                return context
        names = sorted(context.name for context in self.contexts)
        close = difflib.get_close_matches(name, names, n=1, cutoff=0.7)
        hint = f"; did you mean {close[0]!r}?" if close else "."
        file_names = ", ".join(str(f) for f in self.files) or "no kubeconfig file was found"
        raise BevelError(
            Code.CONTEXT_UNKNOWN,
            f"There is no context {name!r} in the kubeconfig{hint}",
            details=(f"known contexts: {', '.join(names) or 'none'}", f"read from: {file_names}"),
            remedy=None if names else advise_missing_kubeconfig(),
        )

    def lacks(self, context: Context) -> str | None:
        """Return the missing entry that a context refers to, as the end of a sentence; None if all entries exist."""
        if not context.cluster:
            return "no cluster"
        if not context.server:
            return (
                "a cluster without a server address"
                if ("clusters", context.cluster) in self.entries
                else f"the cluster {context.cluster!r}, which is missing"
            )
        if context.user and ("users", context.user) not in self.entries:
            return f"the user {context.user!r}, which is missing"
        return None

    def list_choices(self) -> list[ContextChoice]:
        """Return all contexts. Those that another file of $KUBECONFIG hides, as the files of k3s do, name their file."""
        hidden = dict.fromkeys(ContextChoice(context.name, str(context.file)) for context in self.hidden)
        return [*(ContextChoice(context.name) for context in self.contexts), *hidden]

    @property
    def users(self) -> dict[str, JsonView]:
        """The users by their names."""
        return {name: user for (section, name), user in self.entries.items() if section == "users"}


def kubeconfig_paths(explicit: str | None = None) -> tuple[Path, ...]:
    """Return the files to read, in order: the explicit one, else those of $KUBECONFIG or ~/.kube/config, and of local clusters."""
    locations.ensure_home()
    if explicit:
        return (_expand_home(explicit),)
    path_list = os.environ.get("KUBECONFIG", "")
    paths = tuple(_expand_home(p) for p in path_list.split(os.pathsep) if p)
    local_paths = sorted(locations.local_networks().glob(f"*/{locations.LOCAL_KUBECONFIG}"))
    return tuple(dict.fromkeys((*(paths or (Path.home() / ".kube" / "config",)), *local_paths)))


def _expand_home(text: str) -> Path:
    return Path(os.path.expanduser(text))  # noqa: PTH111 - pathlib raises an error for an unknown user


def read(explicit: str | None = None) -> Kubeconfig:
    """Read and merge the kubeconfig files. Raises BevelError(KUBECONFIG) if a file is unreadable or not a kubeconfig.

    Missing files of the $KUBECONFIG list are skipped; a missing explicit file is an error.
    """
    sources: dict[EntryKey, Path] = {}
    entries: dict[EntryKey, JsonView] = {}
    hidden: list[ShadowedContext] = []
    files: list[Path] = []
    current: str | None = None
    for path in kubeconfig_paths(explicit):
        document = _read_one(path, required=explicit is not None)
        if document is None:
            continue
        files.append(path)
        current = current or document.get("current-context") or None
        file_entries = {
            (section, name): _make_paths_absolute(body, section, path)
            for section in _BODIES
            for name, body in _read_entries(document, section, path).items()
        }
        for key, body in file_entries.items():
            if key not in entries:
                entries[key] = body
                sources[key] = path
        hidden += _find_hidden_contexts(file_entries, entries, sources, path)
    contexts = tuple(_build_context(key[1], entries, sources[key]) for key in entries if key[0] == "contexts")
    return Kubeconfig(tuple(files), current, contexts, sources, entries, tuple(hidden), explicit)


def explain_missing_contexts(explicit: str | None = None) -> BevelError:
    """Return the error for a kubeconfig without contexts. Its details say which of the files are missing."""
    details = tuple(
        f"{path}: {'no contexts' if path.exists() else 'the file does not exist'}"
        for path in kubeconfig_paths(explicit)
    )
    remedy = advise_missing_kubeconfig()
    return BevelError(Code.USAGE, "The kubeconfig does not contain any contexts.", details=details, remedy=remedy)


def _find_hidden_contexts(
    file_entries: Mapping[EntryKey, JsonView],
    first_entries: Mapping[EntryKey, JsonView],
    sources: Mapping[EntryKey, Path],
    path: Path,
) -> Iterator[ShadowedContext]:
    for (section, name), body in file_entries.items():
        if section != "contexts":
            continue
        for key in ((section, name), ("clusters", body.text("cluster")), ("users", body.text("user"))):
            if key in file_entries and file_entries[key] != first_entries[key]:
                yield ShadowedContext(name, path, *key, sources[key])
                break


def _read_one(path: Path, *, required: bool) -> JsonView | None:
    try:
        document = _parse_once(_read_source(path), path)
    except FileNotFoundError:
        if required:
            raise BevelError(Code.KUBECONFIG, f"The kubeconfig {path} does not exist.", remedy=_NAMED_IN) from None
        return None
    except OSError as error:
        message = f"The kubeconfig {path} cannot be read: {error.strerror}."
        remedy = advise_private_copy(path) if isinstance(error, PermissionError) else None
        raise BevelError(Code.KUBECONFIG, message, remedy=remedy) from None
    except NotTextError as error:
        raise BevelError(
            Code.KUBECONFIG,
            f"The kubeconfig {path} is not valid YAML (line {error.line}, column {error.column}): it {error}.",
        ) from None
    except ValueError as error:
        raise BevelError(Code.KUBECONFIG, f"The kubeconfig {path} is {error}, which is the limit.") from None
    if isinstance(document, BevelError):
        raise BevelError(document.code, document.message)
    return JsonView() if document is None else _require_kubeconfig(document, path)


def _require_kubeconfig(document: object, path: Path) -> JsonView:
    if not isinstance(document, dict):
        raise BevelError(Code.KUBECONFIG, f"The file {path} is not a kubeconfig: it does not contain a mapping.")
    version = document.get("apiVersion") or "v1"
    kind = document.get("kind") or "Config"
    if (version, kind) != ("v1", "Config"):
        raise BevelError(
            Code.KUBECONFIG,
            f"The file {path} is not a kubeconfig: it contains the kind {printable(str(kind))} ({printable(str(version))}), not Config (v1).",
        )
    return JsonView(document)


def _read_source(path: Path) -> str:
    return read_text(path, MAX_SIZE) if path.is_file() else _read_pipe(path, path.stat().st_ino)


@functools.cache
def _read_pipe(path: Path, _inode: int) -> str:
    return read_text(path, MAX_SIZE)


@functools.lru_cache(maxsize=64)
def _parse_once(text: str, path: Path) -> object:
    """Return the document or its error. Callers share the result, and must not change it."""
    try:
        return _parse_yaml(text, path)
    except BevelError as error:
        return error


def _parse_yaml(text: str, path: Path) -> object:
    """Return the first document of a YAML text, as kubectl does. Raises BevelError(KUBECONFIG)."""
    import yaml  # 17 ms

    try:
        check_yaml(text, _MAX_VALUES)
        loader = yaml_loader()(text)
        try:
            return loader.get_data()
        finally:
            loader.dispose()
    except TooComplexError as error:
        raise BevelError(Code.KUBECONFIG, f"The kubeconfig {path} cannot be used: it {error}.") from None
    except (yaml.YAMLError, ValueError, TypeError, RecursionError) as error:
        mark = getattr(error, "problem_mark", None)
        from bevel_tui.records.text import strict_yaml_parser

        position = f" (line {mark.line + 1}, column {mark.column + 1})" if mark else ""
        reason = ""
        try:  # this reader explains common mistakes
            if len(text) <= _MAX_EXPLAINED:
                strict_yaml_parser.read(text)
        except strict_yaml_parser.YamlSyntaxError as better:
            reason = f": it {better.message}"
            position = f" (line {better.line}, column {better.column})" if better.line else position
        raise BevelError(Code.KUBECONFIG, f"The kubeconfig {path} is not valid YAML{position}{reason}.") from None


@functools.cache
def yaml_loader() -> Any:
    """Return a safe loader that reads `yes` as true, as kubectl does, and dates and `12:30` as text."""
    import yaml

    base: Any = getattr(yaml, "CSafeLoader", yaml.SafeLoader)

    class Loader(base):  # type: ignore[misc]
        pass

    integer_pattern = re.compile(r"[-+]?(?:0b[01_]+|0x[0-9a-fA-F_]+|0[0-7_]*|[1-9][0-9_]*)$")
    unwanted = {"tag:yaml.org,2002:timestamp", "tag:yaml.org,2002:int"}
    Loader.yaml_implicit_resolvers = {
        first: [(tag, pattern) for tag, pattern in resolvers if tag not in unwanted]
        for first, resolvers in base.yaml_implicit_resolvers.items()
    }
    Loader.add_implicit_resolver("tag:yaml.org,2002:int", integer_pattern, list("-+0123456789"))
    return Loader


def _read_entries(document: JsonView, section: str, path: Path) -> dict[str, JsonView]:
    entries = document.get(section) or []
    body = _BODIES[section]
    if not isinstance(entries, list):
        raise BevelError(Code.KUBECONFIG, f"The file {path} is not a kubeconfig: {section} is not a list.")
    entries_by_name: dict[str, JsonView] = {}
    for entry in entries:
        name = entry.get("name") or "" if isinstance(entry, dict) else None
        if not isinstance(name, str):
            raise BevelError(Code.KUBECONFIG, f"The kubeconfig {path} has an entry without a name in {section}.")
        wrong_types = list(_find_wrong_types(entry.get(body), _TYPES[body]))
        if wrong_types:
            key, kind = wrong_types[0]
            subject = f"{key} of {section} entry {name!r}" if key else f"{section} entry {name!r}"
            raise BevelError(Code.KUBECONFIG, f"In the kubeconfig {path}, {subject} is not a {kind}.")
        if name in entries_by_name:
            raise BevelError(
                Code.KUBECONFIG,
                f"The kubeconfig {path} has two entries named {name!r} in {section}, which kubectl does not accept.",
                remedy="Rename or delete one of them.",
            )
        entries_by_name[name] = JsonView(entry).part(body)
    entries_by_name.pop("", None)  # an entry without a name cannot be referred to
    return entries_by_name


def _find_wrong_types(value: object, expected: object, key: str = "") -> Iterator[tuple[str, str]]:
    """Yield each key below `value` whose value has the wrong type, and the expected type."""
    if value is None:
        return
    match expected, value:
        case type(), _ if not isinstance(value, expected):
            yield key, _WORDS[expected]
        case [item_type], list():
            for item in value:
                yield from _find_wrong_types(item, item_type, key)
        case list(), _:
            yield key, "list"
        case dict(), dict():
            for name, item in value.items():
                item_type = expected.get("*") or expected.get(name)
                yield from _find_wrong_types(item, item_type, f"{key}.{name}" if key else str(name))
        case dict(), _:
            yield key, "mapping"


def _make_paths_absolute(stated: JsonView, section: str, path: Path) -> JsonView:
    body = dict(stated.json)
    base = path.absolute().parent
    for key in _PATHS.get(section, ()):
        if stated.flag(key):
            body[key] = str(base / stated[key])
    command = stated.text("exec", "command")
    if os.sep in command and not Path(command).is_absolute():
        body["exec"] = {**body["exec"], "command": str(base / command)}
    return JsonView(body)


def _build_context(name: str, entries: Mapping[EntryKey, JsonView], file: Path) -> Context:
    body = entries["contexts", name]
    cluster = JsonView(entries.get(("clusters", body.text("cluster"))))
    return Context(
        name=name,
        cluster=body.text("cluster"),
        user=body.text("user"),
        server=cluster.text("server"),
        namespace=body.get("namespace"),
        file=file,
        insecure=cluster.flag("insecure-skip-tls-verify"),
    )
