"""The program decides by codes and fields. If it searched its own sentences, a change of wording could change its behaviour."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from pathlib import Path

import bevel_tui

PACKAGE = Path(bevel_tui.__file__).parent
SENTENCES = {"cause", "remedy", "summary", "reason"}
_CUTTING_METHODS = {
    "startswith",
    "endswith",
    "removeprefix",
    "removesuffix",
    "partition",
    "rpartition",
    "split",
    "replace",
    "find",
    "index",
    "count",
}
_PATTERN_METHODS = {"search", "match", "fullmatch", "sub", "findall", "finditer"}
_PREDICATE = re.compile(r"_?(?:is|has|states)_")
#: modules in which `reason` is a text of another program
FOREIGN = {"reachability/protocols/streams.py"}
#: names of views whose `reason` is a code of Kubernetes
KUBERNETES_VIEWS = ("event", "condition", "waiting", "terminated")
#: modules that compare a sentence with another text, only so that they do not print the same twice; no wording matters there
AVOID_REPEATS = {
    "operations/deploy/dns/dns_step.py",
    "operations/deploy/run/stall_watch.py",
    "views/checks.py",
    "views/findings/problems.py",
}


def _has_sentence(node: ast.AST) -> bool:
    return any(map(_is_sentence, ast.walk(node)))


def _is_sentence(node: ast.AST) -> bool:
    if not isinstance(node, ast.Attribute) or node.attr not in SENTENCES:
        return False
    return node.attr != "reason" or not ast.unparse(node.value).endswith(KUBERNETES_VIEWS)


def _is_search(node: ast.AST) -> bool:
    if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute):
        if node.func.attr in _CUTTING_METHODS:
            return _has_sentence(node.func.value)
        return node.func.attr in _PATTERN_METHODS and any(map(_has_sentence, node.args[-1:]))
    if isinstance(node, ast.Call) and isinstance(node.func, ast.Name) and _PREDICATE.match(node.func.id):
        return any(map(_is_sentence, node.args))
    if isinstance(node, ast.Compare) and isinstance(node.ops[0], ast.In | ast.NotIn):
        container = node.comparators[0]
        return _is_sentence(container) or (
            isinstance(container, ast.JoinedStr | ast.BoolOp) and _has_sentence(container)
        )
    return False


def find_searches(source: str) -> Iterator[int]:
    """Yield the numbers of the lines that search or cut one of the program's sentences."""
    return (node.lineno for node in ast.walk(ast.parse(source)) if isinstance(node, ast.expr) and _is_search(node))


def test_no_module_searches_the_programs_own_sentences() -> None:
    searches = {}
    for path in PACKAGE.rglob("*.py"):
        source = path.read_text(encoding="utf-8")
        if any(f".{field}" in source for field in SENTENCES) and (lines := list(find_searches(source))):
            searches[str(path.relative_to(PACKAGE))] = lines
    assert {module: lines for module, lines in searches.items() if module not in FOREIGN | AVOID_REPEATS} == {}
    assert [len(searches[module]) for module in AVOID_REPEATS] == [1] * len(AVOID_REPEATS)


def test_each_form_of_search_is_found() -> None:
    searches = (
        '"a" in f.cause',
        'f.remedy.startswith("a")',
        "P.search(r.summary)",
        "is_x(f.remedy)",
        '"a" in (r.reason or "")',
    )
    assert [source for source in searches if not list(find_searches(source))] == []
    assert not list(find_searches('f.reason in {"A", "B"} or print(f.cause)'))
