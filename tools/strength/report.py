"""Prints the branch coverage of the measured tests, and the costliest tests with the branches that only they take.

A branch is one way out of a conditional jump in the bytecode, so each operand of `and` and `or` has two.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from types import CodeType

from tools.strength.hit_log import name_code
from tools.strength.store import load_store

SOURCE = Path("bevel_tui")
_LISTED_TESTS = 40


def walk_code(code: CodeType) -> Iterator[CodeType]:
    """Yield a code object and all that are nested in it, except those that evaluate annotations."""
    yield code
    for constant in code.co_consts:
        if isinstance(constant, CodeType) and constant.co_name != "__annotate__":
            yield from walk_code(constant)


def list_branches(source: Path = SOURCE) -> set[bytes]:
    """Return all branches of the program, as the hit log names them."""
    branches = set()
    for path in source.rglob("*.py"):
        for code in walk_code(compile(path.read_bytes(), path, "exec", dont_inherit=True)):
            name = name_code(str(path.relative_to(source)), code)
            branches |= {b"%s %d %c" % (name, offset, side) for offset, *_ in code.co_branches() for side in b"lr"}
    return branches


def main() -> None:
    store = load_store()
    branches = list_branches()
    mask = store.mask(branches)
    taken = taken_twice = 0
    for test in store.tests.values():
        hits = test.hits & mask
        taken_twice |= taken & hits
        taken |= hits
    print("    CPU  own branches  test")
    for name, test in sorted(store.tests.items(), key=lambda item: -item[1].seconds)[:_LISTED_TESTS]:
        print(f"{test.seconds:5.1f} s  {(test.hits & mask & ~taken_twice).bit_count():12}  {name}")
    print(f"{taken.bit_count() / len(branches):.2%} of {len(branches)} branches in {len(store.tests) - 1} tests")


if __name__ == "__main__":
    main()
