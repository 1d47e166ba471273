"""Code that tests share belongs in helper modules, so that a test module can be changed or deleted on its own."""

from __future__ import annotations

import ast
import re
from pathlib import Path

ROOT = Path(__file__).parents[2]
#: Parsing every file is slow, so only files with a possible match are parsed.
_POSSIBLE_IMPORT = re.compile(r"(?:from|import) (?:\([^)]*|.*)\btest_")


def is_module_file(name: str) -> bool:
    return (ROOT / f"{name.replace('.', '/')}.py").is_file()


def list_imported_test_modules(source: str) -> list[str]:
    if not _POSSIBLE_IMPORT.search(source):
        return []
    names = []
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Import):
            names += [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom) and is_module_file(node.module or ""):
            names.append(node.module)  # the imported names are not modules; a contract's tests are shared in this way
        elif isinstance(node, ast.ImportFrom):
            names += ["." * node.level + ".".join(filter(None, (node.module, alias.name))) for alias in node.names]
    # Third-party modules such as `aiohttp.test_utils` are allowed.
    return [name for name in names if re.match(r"test_|(tests)?\.+(\w+\.)*test_", name)]


def test_no_file_imports_from_a_test_module() -> None:
    imports = [
        f"{path.relative_to(ROOT)} imports {name}"
        for folder in ("tests", "benchmarks", "tools")
        for path in sorted((ROOT / folder).rglob("*.py"))
        for name in list_imported_test_modules(path.read_text("utf-8"))
    ]
    assert not imports, "Move the shared code to a helper module beside the tests:\n" + "\n".join(imports)
