"""The texts that ledger programs read, as Helm renders them from each distinct release of the shipped presets.

Configuration files, genesis, scripts, commands and environment: no number with an exponent, no lost quote, each file
parses, each number lies in the range that the program documents (`ledger_ranges`). Placeholder charts need nothing but
Helm; with BEVEL_CHARTS the same checks read what Bevel's own charts render.
"""

from __future__ import annotations

import ast
import json
import os
import re
import subprocess
import tomllib
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
import yaml

from bevel_tui.network import shipped
from bevel_tui.network.load import load
from bevel_tui.plan.build import build
from bevel_tui.records.steps import ReleaseStep
from tests.charts.ledger_ranges import RANGES
from tests.charts.rendering import from_bevels_charts, from_placeholders
from tests.charts.shipped_presets import describe_shape
from tests.tools import binaries


@dataclass(frozen=True)
class Text:
    """`kind` is a file's ending, the shell that runs it, or ``env``; `places` are the objects that hold it."""

    kind: str
    content: str
    places: tuple[str, ...]


@pytest.fixture(scope="module", params=["placeholders", pytest.param("bevel", marks=pytest.mark.bevel_charts)])
def texts(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> list[Text]:
    """All texts, each once."""
    folder = tmp_path_factory.mktemp("rendered")
    try:
        helm = binaries.helm()
    except binaries.BinaryMissingError as missing:
        pytest.skip(str(missing))
    distinct = {
        describe_shape(step): (f"{name} {step.id}", step)
        for name in shipped.names()
        for step in build(load(name)).steps
        if isinstance(step, ReleaseStep) and step.origin == "ledger"
    }
    steps = dict(distinct.values())
    if request.param == "placeholders":
        rendered = from_placeholders(helm, list(steps.values()), folder)
    elif "BEVEL_CHARTS" in os.environ:
        rendered = from_bevels_charts(helm, Path(os.environ["BEVEL_CHARTS"]), list(steps.values()), folder)
    else:
        pytest.skip("BEVEL_CHARTS names no unpacked Bevel v1.3.0")
    places: dict[tuple[str, str], list[str]] = {}
    for release, objects in zip(steps, rendered, strict=True):
        for manifest in objects:
            for name, kind, content in texts_of(manifest):
                place = f"{release}: {manifest['kind']}/{manifest['metadata']['name']} {name}"
                places.setdefault((kind, content), []).append(place)
    return [Text(kind, content, tuple(where)) for (kind, content), where in places.items()]


def texts_of(manifest: Mapping[str, Any]) -> Iterator[tuple[str, str, str]]:
    """(name, kind, content) of all that programs read in an object."""
    if manifest["kind"] == "ConfigMap":
        for key, value in (manifest.get("data") or {}).items():
            yield key, key.rpartition(".")[2] if "." in key else "env", value
    template = (manifest.get("spec") or {}).get("template") or {}
    pod = template.get("spec") or {}
    for container in [*(pod.get("initContainers") or ()), *(pod.get("containers") or ())]:
        name = container["name"]
        for variable in container.get("env") or ():
            yield f"{name} {variable['name']}", "env", str(variable.get("value", ""))
        words = [*(container.get("command") or ()), *(container.get("args") or ())]
        shell = str(words[0]).rpartition("/")[2] if words else ""
        if shell not in ("sh", "bash"):
            yield name, "env", "\n".join(words)
            continue
        script = next(word for word in words[1:] if not word.startswith("-"))
        yield name, shell, script
        for file, content in written_files(script):
            yield f"{name} {file}", file.rpartition(".")[2], content


def written_files(script: str) -> Iterator[tuple[str, str]]:
    """(name, content) of the files that a script writes from here-documents."""
    for found in re.finditer(r"cat\s*<<-?\s*['\"]?(\w+)['\"]?\s*>+\s*(\S+)\n(.*?)\n[ \t]*\1\b", script, re.DOTALL):
        yield found[2].rstrip(";"), found[3]


def wrong(texts: list[Text], check: Callable[[Text], str | None]) -> list[str]:
    """What a check says against texts, with the first place of each."""
    said = ((text, check(text)) for text in texts)
    return [f"{text.places[0]} (and {len(text.places) - 1} more): {words}" for text, words in said if words]


def test_no_number_has_an_exponent(texts: list[Text]) -> None:
    pattern = re.compile(r"(?<![\w./+-])\d+(?:\.\d+)?[eE][+-]?\d+(?![\w])")

    def check(text: Text) -> str | None:
        found = pattern.search(text.content)
        return found and found[0]

    assert wrong(texts, check) == []


def test_each_configuration_file_parses(texts: list[Text]) -> None:
    readers: dict[str, Callable[[str], object]] = {
        "toml": tomllib.loads,
        # curl takes the line ends out of a file that it sends
        "json": lambda text: json.loads(text, strict=False),
        "yaml": lambda text: list(yaml.load_all(text, yaml.CSafeLoader)),
        "py": ast.parse,
        "conf": balanced,
    }

    def check(text: Text) -> str | None:
        try:
            if text.content.strip():
                readers.get(text.kind, str)(text.content)
        except (ValueError, SyntaxError, yaml.YAMLError) as error:
            return f"{type(error).__name__}: {error}"
        return None

    assert {"toml", "json", "py"} <= {text.kind for text in texts}
    assert wrong(texts, check) == []


def balanced(text: str) -> None:
    """Whether quotes and brackets of a Typesafe or OpenSSL configuration are closed. Raises ValueError."""
    left = []
    for number, line in enumerate(text.splitlines(), 1):
        bare = re.sub(r'"[^"]*"', "", re.sub(r"(^|\s)(#|//).*", "", line))
        if '"' in bare:
            raise ValueError(f"line {number} opens a quote and does not close it: {line}")
        for sign in re.findall(r"(?<!\$)[{}\[\]]", re.sub(r"\$\{\w+\}", "", bare)):
            if sign in "{[":
                left.append(sign)
            elif not left or left.pop() + sign not in ("{}", "[]"):
                raise ValueError(f"line {number} closes {sign} that is not open")
    if left:
        raise ValueError(f"{left} left open")


def test_each_script_parses(texts: list[Text], tmp_path: Path) -> None:
    scripts = [text for text in texts if text.kind in ("sh", "bash")]
    for number, text in enumerate(scripts):
        shell = "bash" if text.kind == "bash" or "#!/bin/bash" in text.content or "function " in text.content else "sh"
        (tmp_path / f"{number}.{shell}").write_text(text.content)
    every = (
        'for file in *.bash; do bash -n "$file"; done; for file in *.sh; do [ "$file" = "*.sh" ] || sh -n "$file"; done'
    )
    done = subprocess.run(["bash", "-c", every], cwd=tmp_path, capture_output=True, text=True, check=False)
    assert len(scripts) > 20
    assert [f"{scripts[int(line.partition('.')[0])].places[0]}: {line}" for line in done.stderr.splitlines()] == []


def test_json_in_commands_keeps_its_quotes(texts: list[Text]) -> None:
    literal = re.compile(r"'(\{\s*\\?\"(?:[^'\n]|'\"[^\"\n]*\"')*\})'")
    program = re.compile(r":\s*\$\w")  # of jq

    def check(text: Text) -> str | None:
        for found in literal.finditer(text.content) if text.kind in ("sh", "bash") else ():
            words = re.sub(r"'\"[^\"\n]*\"'", "0", found[1])
            if text.content.endswith("printf ", 0, found.start()):
                words = words.replace("%s", "0")
            try:
                _ = program.search(words) or json.loads(words)
            except ValueError as error:
                return f"{words}: {error}"
        return None

    assert wrong(texts, check) == []


@pytest.mark.parametrize("known", RANGES, ids=lambda known: known.name)
def test_numbers_are_in_the_range_of_the_program(known: Any, texts: list[Text]) -> None:
    found = [(text, number) for text in texts for number in re.findall(known.pattern, text.content, re.MULTILINE)]
    assert found, "no text has it"
    outside = [f"{text.places[0]}: {n}" for text, n in found if not (n.isdigit() and known.low <= int(n) <= known.high)]
    assert outside == [], known.source
