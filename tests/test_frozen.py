"""`@frozen` classes behave like standard frozen dataclasses."""

from __future__ import annotations

import copy
import dataclasses
import inspect
from collections.abc import Callable
from dataclasses import KW_ONLY, FrozenInstanceError, field, replace
from typing import Any

import pytest
from pydantic import TypeAdapter

from bevel_tui.frozen import frozen

STANDARD = dataclasses.dataclass(frozen=True, slots=True)


def define(decorate: Callable[[type], Any]) -> Any:
    @decorate
    class Node:
        name: str
        port: int = 7051
        labels: dict[str, str] = field(default_factory=dict, hash=False)
        memo: dict[str, int] = field(default_factory=dict, init=False, compare=False, repr=False)
        role: str = field(default="peer", init=False)
        _: KW_ONLY
        token: str = field(default="", repr=False, compare=False)

        def __post_init__(self) -> None:
            self.memo["length"] = len(self.name)

    return Node


@pytest.mark.parametrize(
    "observe",
    [
        pytest.param(lambda cls: repr(cls("a", token="secret")), id="repr"),
        pytest.param(lambda cls: dataclasses.asdict(cls("a", 1, {"b": "c"}, token="d")), id="arguments"),
        pytest.param(lambda cls: cls("a").labels is cls("a").labels, id="factory"),
        pytest.param(lambda cls: hash(cls("a", labels={"b": "c"})), id="hash"),
        pytest.param(lambda cls: [cls("a") == one for one in (cls("a", token="b"), cls("a", 1), "a")], id="equality"),
        pytest.param(lambda cls: dataclasses.asdict(replace(cls("a"), name="bc")), id="replace"),
        pytest.param(lambda cls: dataclasses.asdict(copy.deepcopy(cls("a", token="b"))), id="copy"),
        pytest.param(
            lambda cls: [(p.name, p.kind) for p in inspect.signature(cls).parameters.values()], id="signature"
        ),
        pytest.param(lambda cls: (cls.__match_args__, cls.__slots__), id="attributes"),
    ],
)
def test_result_is_that_of_a_standard_dataclass(observe: Callable[[Any], object]) -> None:
    assert observe(define(frozen)) == observe(define(STANDARD))


def test_fields_cannot_be_changed_or_deleted() -> None:
    node = define(frozen)("a")
    with pytest.raises(FrozenInstanceError):
        node.port = 1
    with pytest.raises(FrozenInstanceError):
        del node.port


@pytest.mark.parametrize("decorate", [frozen, STANDARD])
def test_a_subclass_can_add_fields(decorate: Callable[[type], Any]) -> None:
    @decorate
    class Orderer(define(frozen)):
        is_leader: bool = False

    assert Orderer("a", is_leader=True) != Orderer("a")


def test_pydantic_validates_a_class_that_has_no_instances_yet() -> None:
    @frozen(kw_only=True)
    class Height:
        block: int = 0

    assert TypeAdapter(Height).validate_json('{"block": 3}') == Height(block=3)


def test_initializer_is_compiled_on_first_use() -> None:
    cls = define(frozen)
    assert not inspect.isfunction(vars(cls)["__init__"])
    cls("a")
    assert inspect.isfunction(vars(cls)["__init__"])
