"""Prints how easy the source is to enter: names, import circles, size. CONTRIBUTING.md has the goals.

.venv/bin/python tools/readability.py
"""

from __future__ import annotations

import ast
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import grimp

ROOT = Path(__file__).parents[1]
PACKAGE = "bevel_tui"
#: names that do not say what a variable holds
VAGUE = frozenset(
    [
        "about",
        "again",
        "anew",
        "asked",
        "at",
        "before",
        "called",
        "changed",
        "done",
        "found",
        "given",
        "gone",
        "held",
        "kept",
        "known",
        "left",
        "listed",
        "made",
        "mine",
        "named",
        "now",
        "one",
        "ones",
        "other",
        "others",
        "own",
        "rest",
        "said",
        "seen",
        "shown",
        "such",
        "taken",
        "that",
        "them",
        "there",
        "these",
        "they",
        "this",
        "those",
        "told",
        "wanted",
        "what",
        "where",
        "which",
        "who",
        "whole",
        "why",
        "word",
        "words",
    ]
)


def parse_sources(root: Path = ROOT / PACKAGE) -> dict[Path, ast.Module]:
    """Return the syntax tree of each source file."""
    return {path: ast.parse(path.read_text(encoding="utf-8")) for path in sorted(root.rglob("*.py"))}


def find_aliases(tree: ast.Module) -> Iterator[tuple[int, str]]:
    """Yield line and text of each import that gives one of our modules or names another name."""
    for node in ast.walk(tree):
        if isinstance(node, ast.Import | ast.ImportFrom):
            source = node.module or "" if isinstance(node, ast.ImportFrom) else ""
            for alias in node.names:
                full_name = f"{source}.{alias.name}".lstrip(".")
                if full_name.startswith(PACKAGE) and alias.asname not in {None, alias.name}:
                    yield node.lineno, f"{full_name} as {alias.asname}"


def function_names(tree: ast.Module) -> list[str]:
    """Return the names of all functions and methods, without those of Python's own protocols."""
    functions = [node.name for node in ast.walk(tree) if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)]
    return [name for name in functions if not name.startswith("__")]


def assigned_names(tree: ast.Module) -> list[str]:
    """Return the name of each assigned variable, once for each assignment."""
    return [node.id for node in ast.walk(tree) if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)]


def find_circles() -> list[set[str]]:
    """Return the groups of modules that import each other, the largest first."""
    graph = grimp.build_graph(PACKAGE)
    imports = {module: graph.find_modules_directly_imported_by(module) for module in graph.modules}
    reachable: dict[str, set[str]] = {}
    for module in imports:
        seen: set[str] = set()
        waiting = [module]
        while waiting:
            for imported in imports[waiting.pop()] - seen:
                seen.add(imported)
                waiting.append(imported)
        reachable[module] = seen
    circles: list[set[str]] = []
    for module in sorted(imports):
        if module in reachable[module] and not any(module in circle for circle in circles):
            circles.append({other for other in reachable[module] if module in reachable[other]})
    return sorted(circles, key=len, reverse=True)


def count_fields(path: str, class_name: str) -> int:
    """Return the number of attributes that a class declares or sets in its constructor."""
    tree = ast.parse((ROOT / PACKAGE / path).read_text(encoding="utf-8"))
    (class_node,) = (node for node in ast.walk(tree) if isinstance(node, ast.ClassDef) and node.name == class_name)
    fields = {
        node.target.id
        for node in class_node.body
        if isinstance(node, ast.AnnAssign) and isinstance(node.target, ast.Name)
    }
    for node in ast.walk(class_node):
        if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store) and ast.unparse(node.value) == "self":
            fields.add(node.attr)
    return len(fields)


def count_layer_exceptions() -> int:
    """Return the number of imports that the contract "imports point downwards only" ignores. Needs `lint-imports`."""
    command = [str(Path(sys.executable).with_name("lint-imports")), "--no-cache"]
    report = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False).stdout
    match = re.search(r"imports point downwards only KEPT(?: \((\d+) ignored)?", report)
    return int(match[1] or 0) if match else -1


def main() -> None:
    """Print one line for each measure."""
    trees = parse_sources()
    functions = [name for tree in trees.values() for name in function_names(tree)]
    variables = [name for tree in trees.values() for name in assigned_names(tree)]
    one_word = [name for name in functions if "_" not in name.strip("_")]
    vague = [name for name in variables if name in VAGUE]
    circles = find_circles()
    rows = {
        "imports under another name": sum(len(list(find_aliases(tree))) for tree in trees.values()),
        "import circles": f"{len(circles)} (the largest: {len(circles[0]) if circles else 0} modules)",
        'exceptions in "imports point downwards only"': count_layer_exceptions(),
        "functions with one-word names": f"{100 * len(one_word) / len(functions):.0f} %",
        "assignments to vague names": f"{100 * len(vague) / len(variables):.1f} %",
        "fields of RunContext": count_fields("operations/deploy/run/run_context.py", "RunContext"),
        "fields of Run": count_fields("operations/deploy/run/run_lifecycle.py", "Run"),
        "modules": len(trees),
        "lines": sum(path.read_text(encoding="utf-8").count("\n") for path in trees),
    }
    for measure, value in rows.items():
        print(f"{measure:<46} {value}")


if __name__ == "__main__":
    main()
