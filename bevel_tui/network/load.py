"""Load a preset from a file or by name. All problems are reported together, each with its YAML path and line.

Whatever the input, this module only raises BevelError. Secret references are not resolved. To apply a preset to
different contexts, see `use_contexts`.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import lru_cache
from pathlib import Path
from typing import Any

from pydantic import ValidationError
from pydantic_core import ErrorDetails

from bevel_tui.network import foreign_files, rules, shipped, validation_messages
from bevel_tui.network.defaults import assume_running
from bevel_tui.network.domain_option import set_domains
from bevel_tui.network.empty_lists import check_empty_lists
from bevel_tui.network.model import API_VERSION, Network
from bevel_tui.platforms.common import partner_file
from bevel_tui.platforms.common.chain_id import is_chain_id_omitted, without_chain_id
from bevel_tui.records.commands import next_command
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.preset_problem import PresetProblem
from bevel_tui.records.remedy import advise
from bevel_tui.text import spelling_suggestions, text_files
from bevel_tui.text.printable import printable
from bevel_tui.text.shell import quoted
from bevel_tui.text.strict_yaml_parser import Tree, YamlSyntaxError, read
from bevel_tui.text.yaml_paths import YamlPath, format_path

#: in bytes; even the largest realistic preset is only tens of kilobytes
MAX_SIZE = 1 << 20
#: maximum number of problems to show; the rest are only counted
MAX_SHOWN = 50

#: valid substitutes for invalid required fields, so that the rules can check everything else
_FILLERS: dict[tuple[str, ...], object] = {
    ("apiVersion",): API_VERSION,
    ("kind",): "Network",
    ("name",): "x",
    ("gateway", "type"): "none",
    ("clusters", "*", "context"): None,  # None: generate a unique value from the path
    ("organizations", "*", "name"): None,
}


@dataclass(frozen=True, slots=True)
class Document:
    """A loaded preset: the Network, its source, and warnings formatted as ``path (line N): message``."""

    network: Network
    source: str
    warnings: tuple[str, ...] = ()


def load(path_or_name: str, *, domains: Iterable[str] = ()) -> Network:
    """Load a preset from a file or, if there is no such file, a shipped preset by name (with or without .yaml).

    `domains` are the values of the `--domain` option (see `domain_option.set_domains`).

    Raises BevelError with PRESET_MISSING, PRESET_SYNTAX (with the line and column in the message) or PRESET_INVALID
    (with all problems in `details`).
    """
    return load_document(path_or_name, domains=domains).network


def load_document(path_or_name: str, *, domains: Iterable[str] = ()) -> Document:
    """Load a preset like `load`, but also return the validation warnings."""
    text = _decode_text(_read_preset(path_or_name), path_or_name)
    path = _resolve_path(path_or_name)
    is_file = path_or_name != "-" and os.path.isfile(path)  # noqa: PTH113 - it never raises
    folder = path.absolute().parent if is_file else Path()
    document = parse_document(text, source=path_or_name, domains=domains, folder=folder)
    if path_or_name != "-" and not is_file:
        earlier_text = shipped.remove_new_settings(text)
        if earlier_text != text:
            return replace(document, network=document.network.with_earlier_settings(parse(earlier_text).platform))
    return document


def parse(text: str, *, source: str = "preset", folder: Path | None = None) -> Network:
    """Parse the text of a preset. `source` is the name used in messages. Raises the same errors as `load`."""
    return parse_document(text, source=source, folder=folder).network


@lru_cache(maxsize=16)  # a command reads the same records from each cluster, and for each decision
def parse_stored(text: str, *, source: str) -> Network:
    """Parse a preset that an earlier version accepted and stored, without applying rules that were added since.

    The result is resolved (see `network.defaults`).
    """
    return assume_running(_parse_accepted(text, source))


def parse_observed(text: str, *, source: str) -> Network:
    """Like `parse_stored`, for the preset in a snapshot. It may come from a file, so an omitted chain ID stays unknown."""
    stated = _parse_accepted(text, source)
    network = assume_running(stated)
    return without_chain_id(network) if is_chain_id_omitted(stated) else network


def _parse_accepted(text: str, source: str) -> Network:
    tree = _parse_yaml(text, source)
    network, _ = _build_network(tree.data, partner_file.STORED)
    if network is None:
        _, problems = _validate_tree(tree, partner_file.STORED)
        raise _invalid_preset_error(printable(source, 200), tree, [p for p in problems if p.severity == "error"])
    return network


def parse_document(
    text: str, *, source: str = "preset", domains: Iterable[str] = (), folder: Path | None = None
) -> Document:
    """Parse a preset like `parse`, but also return the validation warnings.

    The warnings include problems that are tolerated only in a running network (see `plan.build.refuse_new_network`).
    Source folders and partners' files in the preset are relative to `folder`.
    """
    tree = _parse_yaml(text, source)
    tree = replace(tree, data=set_domains(tree.data, domains))
    network, problems = _validate_tree(tree, folder)
    errors = [p for p in problems if p.severity == "error"]
    if network is None or any(map(rules.is_refusal, errors)):
        raise _invalid_preset_error(printable(source, 200), tree, errors)
    return Document(network, source, tuple(_format_problem(tree, p) for p in problems))


def read_tree(text: str, source_name: str, foreign_code: Code = Code.NETWORK_YAML) -> Tree:
    """Parse a YAML document. Raises BevelError(PRESET_SYNTAX) with the line and column if it is malformed.

    A file of another tool raises a BevelError with `foreign_code`.
    """
    try:
        tree = read(text)
    except YamlSyntaxError as exc:
        foreign_files.refuse_foreign_text(text, source_name)
        place = f" at line {exc.line}, column {exc.column}" if exc.line else ""
        remedy = None if exc.line else "Specify another file, or recreate this file."
        raise BevelError(Code.PRESET_SYNTAX, f"{source_name}{place}: {exc.message}", remedy=remedy) from None
    foreign_files.refuse_foreign_file(tree.data, source_name, foreign_code)
    return tree


def _parse_yaml(text: str, source: str) -> Tree:
    source_name = printable(source, 200)
    tree = read_tree(text, source_name, Code.PRESET_INVALID)
    if isinstance(tree.data, dict) and isinstance(tree.data.get("network"), dict) and "apiVersion" not in tree.data:
        raise BevelError(
            Code.PRESET_INVALID,
            f"{source_name} is a Bevel network.yaml, not a preset",
            remedy=advise(
                "Convert it: ", next_command(f"import {quoted(source)}").without("--kubeconfig"), " > preset.yaml"
            ),
        )
    foreign_files.refuse_unrelated_file(tree.data, source_name)
    return tree


def validate_data(data: Mapping[str, object]) -> tuple[Network | None, list[PresetProblem]]:
    """Validate plain data and return the Network (None if the data is invalid) with all problems and warnings.

    This is meant for unfinished documents, as in the wizard, so problems are returned with their paths instead of being
    raised.
    """
    return _validate_tree(Tree(_freeze_value(data)))


# ---------------------------------------------------------------- reading


def read_text(path: Path) -> str:
    """Read the text of a file or pipe, without falling back to shipped presets. Raises the same errors as `load`."""
    file_name = printable(str(path), 200)
    path = _resolve_path(str(path))
    if path.is_dir():
        raise BevelError(
            Code.PRESET_MISSING, f"{file_name} is a folder, not a file", remedy="Specify a file in that folder."
        )
    if not path.exists():
        raise BevelError(Code.PRESET_MISSING, f"there is no file named {file_name}", remedy="Check the path.")
    return _decode_text(_read_preset(str(path)), str(path))


def _read_preset(path_or_name: str) -> bytes:
    path = _resolve_path(path_or_name)
    preset_name = printable(path_or_name, 200)
    try:
        if path.exists() and not path.is_dir():
            return text_files.read_bytes(path, MAX_SIZE)
        folder = path.is_dir()
    except text_files.TooLargeError as exc:
        foreign_files.refuse_foreign_text(exc.start.decode(errors="replace"), preset_name)
        raise BevelError(
            Code.PRESET_SYNTAX,
            f"{preset_name} is {exc}, which is the limit",
            remedy="Specify a preset or a network.yaml.",
        ) from None
    except (OSError, ValueError) as exc:  # ValueError means that the name contains a NUL character
        reason = exc.strerror if isinstance(exc, OSError) and exc.strerror else "no such file"
        raise BevelError(Code.PRESET_MISSING, f"{preset_name} cannot be read: {reason}") from None
    shipped_preset = shipped.read(path_or_name)
    if shipped_preset is not None:
        return shipped_preset
    message = (
        f"{preset_name} is a folder, not a preset."
        if folder
        else f"There is no file or shipped preset named {preset_name}."
    )
    raise BevelError(Code.PRESET_MISSING, message, remedy=_suggest_presets(path))


def _suggest_presets(path: Path) -> str:
    """Suggest a similarly named preset, preferring a file in the same folder to a shipped preset."""
    stem = path.name.removesuffix(".yaml").removesuffix(".yml")
    try:
        files = {file.stem: file for file in sorted(path.parent.iterdir()) if file.suffix in (".yaml", ".yml")}
    except (OSError, ValueError):
        files = {}
    close = spelling_suggestions.find_nearest(stem, [name for name, file in files.items() if file != path])
    if close:
        return f"Did you mean {printable(str(files[close]), 200)}?"
    of_ledger = (name for name in shipped.read_groups().recommended if name.startswith(f"{stem}-"))
    close = next(of_ledger, None) or spelling_suggestions.find_nearest(stem, shipped.names())
    if close:
        return f"Did you mean {close}?"
    return "Specify a preset file. To list the shipped presets: bevel-tui presets"


def _resolve_path(name: str) -> Path:
    return Path("/dev/stdin" if name == "-" else name)


def _decode_text(data: bytes, source: str) -> str:
    try:
        return text_files.decode(data)
    except text_files.NotTextError as exc:
        source_name = printable(source, 200)
        foreign_files.refuse_foreign_binary(data, source_name)
        raise BevelError(
            Code.PRESET_SYNTAX,
            f"{source_name} at line {exc.line}, column {exc.column}: {exc}",
            remedy="Save the file with UTF-8 encoding in your editor.",
        ) from None


# ---------------------------------------------------------------- validating


def _validate_tree(tree: Tree, folder: Path | str | None = None) -> tuple[Network | None, list[PresetProblem]]:
    """Return the Network (None if the document is invalid) and all problems.

    Invalid values are replaced so that the rules can still check the rest of the document.
    """
    problems = [PresetProblem("error", *problem) for problem in tree.problems]
    if not isinstance(tree.data, dict):
        problems.append(PresetProblem("error", "type", (), "must be a mapping of `key: value` lines at the top level"))
        return None, problems
    network, errors = _build_network(tree.data, folder)
    if network is not None:
        return network, [*problems, *check_empty_lists(network), *rules.problems(network)]
    refused = validation_messages.translate_errors(_check_intended_values(tree, errors, folder), tree.texts)
    problems += refused
    patched = _replace_invalid_values(tree.data, refused)
    network = _build_network(patched, folder)[0] if patched is not None else None
    if network is not None:
        # the rules must not report on the substituted values
        replaced_paths = [p.path for p in refused]
        found = (*check_empty_lists(network), *rules.problems(network))
        problems += [p for p in found if not any(_paths_overlap(p.path, t) for t in replaced_paths)]
    return None, validation_messages.drop_typo_side_effects(problems)


def _build_network(data: object, folder: Path | str | None = None) -> tuple[Network | None, Sequence[ErrorDetails]]:
    try:
        return Network.model_validate(data, strict=True, context=folder), []
    except ValidationError as exc:
        return None, exc.errors(include_url=False)


def _check_intended_values(
    tree: Tree, errors: Sequence[ErrorDetails], folder: Path | str | None
) -> Sequence[ErrorDetails]:
    """Replace each type error with the underlying error if the value would still be invalid with the right type.

    Otherwise, the user would correct the type only to get another error for the same value.
    """
    retyped = _thaw_value(tree.data)
    locations = set()
    for error in errors:
        intended = validation_messages.find_intended_value(error, tree.texts)
        path = validation_messages.path_of(error["loc"])
        if intended is not None and find_value(retyped, path) is not None:
            find_value(retyped, path[:-1])[path[-1]] = intended
            locations.add(error["loc"])
    if not locations:
        return errors
    following = {
        error["loc"]: error for error in _build_network(_freeze_value(retyped), folder)[1] if error["loc"] in locations
    }
    return [following.get(error["loc"], error) for error in errors]


def _paths_overlap(first: YamlPath, second: YamlPath) -> bool:
    """Return whether one path is a prefix of the other."""
    size = min(len(first), len(second))
    return first[:size] == second[:size]


def _replace_invalid_values(data: object, refused: list[PresetProblem]) -> object:
    """Remove invalid optional values and substitute valid ones for some required fields. Return None if that fails."""
    patched = _thaw_value(data)
    for problem in refused:
        path = problem.path
        if problem.code == "missing":  # the path points to the parent
            path = (*path, problem.field)
        if path == ("platform", "genesis"):  # without it, the rules would ask for validators
            return None
        pattern = tuple("*" if isinstance(part, int) else part for part in path)
        parent = find_value(patched, path[:-1])
        if not isinstance(parent, dict) or not path:
            return None
        name = str(path[-1])
        if pattern in _FILLERS:
            filler = _FILLERS[pattern]
            parent[name] = filler if filler is not None else "-".join(map(str, path))
        elif problem.code == "missing":
            return None
        elif name == "name":  # list entries require a name, and this one is valid in any list
            parent[name] = "x" + "".join(str(part) for part in path if isinstance(part, int))
        else:
            parent.pop(name, None)
    return _freeze_value(patched)


def find_value(data: Any, path: YamlPath) -> Any:
    """Return the value at `path` in plain data, or None if there is none."""
    for part in path:
        try:
            data = data[part]
        except (KeyError, IndexError, TypeError):
            return None
    return data


def _thaw_value(value: object) -> object:
    if isinstance(value, dict):
        return {k: _thaw_value(v) for k, v in value.items()}
    return [_thaw_value(v) for v in value] if isinstance(value, tuple) else value


def _freeze_value(value: object) -> object:
    if isinstance(value, dict):
        return {k: _freeze_value(v) for k, v in value.items()}
    return tuple(_freeze_value(v) for v in value) if isinstance(value, list) else value


# ---------------------------------------------------------------- messages


def _format_problem(tree: Tree, problem: PresetProblem) -> str:
    return f"{format_path(problem.path)} (line {tree.line(problem.path)}): {printable(problem.message, 2000)}"


def _invalid_preset_error(source_name: str, tree: Tree, errors: list[PresetProblem]) -> BevelError:
    ordered = sorted(set(errors), key=lambda p: (tree.line(p.path), format_path(p.path), p.message))
    lines = [_format_problem(tree, p) for p in ordered]
    if len(lines) > MAX_SHOWN:
        lines = [*lines[:MAX_SHOWN], f"... and {len(lines) - MAX_SHOWN} more"]
    count = "1 problem" if len(ordered) == 1 else f"{len(ordered)} problems"
    return BevelError(Code.PRESET_INVALID, f"{source_name} has {count}", details=tuple(lines))
