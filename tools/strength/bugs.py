"""Lists the small mistakes that can be planted in a module, such as a lost condition, filter or call."""

from __future__ import annotations

import ast
import copy
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

_OTHER_COMPARISON = {
    ast.Lt: ast.LtE,
    ast.LtE: ast.Lt,
    ast.Gt: ast.GtE,
    ast.GtE: ast.Gt,
    ast.Eq: ast.NotEq,
    ast.NotEq: ast.Eq,
    ast.In: ast.NotIn,
    ast.NotIn: ast.In,
}
_OTHER_FUNCTION = {"any": "all", "all": "any", "min": "max", "max": "min"}


class Bug(NamedTuple):
    """Replaces the code between two positions, which are a line and a column in bytes."""

    path: Path
    start: tuple[int, int]
    end: tuple[int, int]
    original: str
    replacement: str

    def __str__(self) -> str:
        return f"{self.path}:{self.start[0]}: {self.original} -> {self.replacement}"

    def plant(self, source: bytes) -> bytes:
        """Return the source with this bug. All other code stays on its line."""
        lines = source.splitlines(keepends=True)
        start, end = (len(b"".join(lines[: line - 1])) + column for line, column in (self.start, self.end))
        line_breaks = "\n" * (self.end[0] - self.start[0])
        return source[:start] + f"({self.replacement}{line_breaks})".encode() + source[end:]


def list_bugs(path: Path) -> list[Bug]:
    """Return the bugs for the bodies of a module's functions, in the order of the source."""
    functions = (
        n for n in ast.walk(ast.parse(path.read_bytes())) if isinstance(n, ast.FunctionDef | ast.AsyncFunctionDef)
    )
    statements = [statement for function in functions for statement in function.body]
    bugs = {
        Bug(path, (old.lineno, old.col_offset), (old.end_lineno, old.end_col_offset), *map(ast.unparse, (old, new)))
        for statement in statements
        for node in _walk_code(statement)
        for old, new in _list_replacements(node)
    }
    return sorted(bugs)


def _walk_code(node: ast.AST) -> Iterator[ast.AST]:
    """Like `ast.walk`, but without type annotations, which don't run."""
    yield node
    annotations = (getattr(node, "annotation", None), getattr(node, "returns", None))
    for child in ast.iter_child_nodes(node):
        if child not in annotations:
            yield from _walk_code(child)


def _list_replacements(node: ast.AST) -> Iterator[tuple[ast.expr, ast.expr]]:
    match node:
        case ast.If(test) | ast.IfExp(test):
            yield test, ast.Constant(False)
            yield test, ast.Constant(True)
        case ast.comprehension(ifs=conditions):
            yield from ((condition, ast.Constant(True)) for condition in conditions)
        case ast.BoolOp(operator, operands):
            yield from ((operand, ast.Constant(isinstance(operator, ast.And))) for operand in operands[:-1])
            yield node, ast.BoolOp(operator, operands[:-1])
        case ast.Compare(left, [operator], rights) if type(operator) in _OTHER_COMPARISON:
            yield node, ast.Compare(left, [_OTHER_COMPARISON[type(operator)]()], rights)
        case ast.BinOp(left, ast.Sub() | ast.BitAnd() | ast.BitOr()):
            yield node, left
        case ast.Call(ast.Name(name)) if name in _OTHER_FUNCTION:
            yield node, copy.replace(node, func=ast.Name(_OTHER_FUNCTION[name]))
        case ast.Return(ast.Constant(bool(value)) as result):
            yield result, ast.Constant(not value)
        case ast.Expr(ast.Call() | ast.Await() as call) if not ast.unparse(call).startswith("log."):
            yield call, ast.Constant(None)
