"""`@frozen` makes a class behave like ``@dataclass(frozen=True, slots=True)``, at a tenth of the cost per import.

The standard decorator compiles six methods for each class while its module is imported. `status` imports over 400
classes, creates instances of fewer than half of them, and would spend a sixth of its CPU time on these methods. Here,
`dataclasses` only collects the fields and adds the slots. `__init__` is compiled on first use, and the other methods need
no compilation. The result is a dataclass, so `field`, `fields`, `replace` and pydantic work as usual.

Use `dataclasses.dataclass` for anything else, such as mutable or ordered classes, and `InitVar`.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Callable, Sequence
from dataclasses import MISSING, Field, FrozenInstanceError
from operator import attrgetter
from reprlib import recursive_repr
from typing import Any, TypeVar, dataclass_transform, overload

T = TypeVar("T")
#: the default of a parameter whose field has a default factory
_FROM_FACTORY = object()


@dataclasses.dataclass(frozen=True, slots=True)
class _StandardFrozenClass:
    """Supplies the options that `dataclasses` and pydantic look up on a frozen class."""


@overload
def frozen(cls: type[T], /) -> type[T]: ...
@overload
def frozen(*, kw_only: bool) -> Callable[[type[T]], type[T]]: ...
@dataclass_transform(frozen_default=True, field_specifiers=(dataclasses.field,))
def frozen(cls: type[T] | None = None, /, *, kw_only: bool = False) -> Any:
    """Turn a class into an immutable dataclass with slots."""

    def decorate(original: type[T]) -> type[T]:
        if dataclasses.is_dataclass(original):  # `dataclasses` requires the subclass of a frozen class to say so
            return dataclasses.dataclass(original, frozen=True, slots=True, kw_only=kw_only)
        original.__doc__ = original.__doc__ or original.__name__  # otherwise `dataclasses` would format a signature
        slotted = dataclasses.dataclass(original, init=False, repr=False, eq=False, slots=True, kw_only=kw_only)
        _add_methods(slotted)
        return slotted

    return decorate if cls is None else decorate(cls)


def _add_methods(cls: Any) -> None:
    fields = dataclasses.fields(cls)
    read_compared = _make_reader([field.name for field in fields if field.compare])
    hashed_names = [field.name for field in fields if (field.compare if field.hash is None else field.hash)]
    read_hashed = _make_reader(hashed_names)

    def compare(self: object, other: object) -> Any:
        if other.__class__ is not self.__class__:
            return NotImplemented
        return read_compared(self) == read_compared(other)

    members = {
        "__init__": _LazyInitializer(cls),
        "__eq__": compare,
        "__hash__": lambda self: hash(read_hashed(self)),
        "__repr__": _format_fields,
        "__setattr__": _refuse_change,
        "__delattr__": _refuse_change,
        "__getstate__": _get_state,
        "__setstate__": _set_state,
    }
    for name, member in members.items():
        if vars(cls).get(name) is None:
            setattr(cls, name, member)
    cls.__dataclass_params__ = vars(_StandardFrozenClass)["__dataclass_params__"]


def _make_reader(names: Sequence[str]) -> Callable[[object], tuple[object, ...]]:
    if len(names) > 1:  # `attrgetter` only returns a tuple for several names
        return attrgetter(*names)
    return lambda instance: tuple(getattr(instance, name) for name in names)


@recursive_repr()
def _format_fields(self: Any) -> str:
    parts = [f"{field.name}={getattr(self, field.name)!r}" for field in dataclasses.fields(self) if field.repr]
    return f"{type(self).__qualname__}({', '.join(parts)})"


def _refuse_change(self: object, name: str, *_: object) -> None:
    raise FrozenInstanceError(f"cannot change field {name!r}")


def _get_state(self: Any) -> list[object]:
    return [getattr(self, field.name) for field in dataclasses.fields(self)]


def _set_state(self: Any, values: Sequence[object]) -> None:
    for field, value in zip(dataclasses.fields(self), values, strict=True):
        object.__setattr__(self, field.name, value)


class _LazyInitializer:
    """Stands in for `__init__` until it is first looked up, and then replaces itself."""

    def __init__(self, cls: Any) -> None:
        self._cls = cls

    def __get__(self, instance: object, owner: type | None = None) -> Any:
        initializer = _compile_initializer(self._cls)
        self._cls.__init__ = initializer
        return initializer.__get__(instance, owner)


def _compile_initializer(cls: Any) -> Any:
    fields = dataclasses.fields(cls)
    scope: dict[str, Any] = {"__name__": cls.__module__, "_set": object.__setattr__, "_FROM_FACTORY": _FROM_FACTORY}
    positional = ["_self"]
    keywords: list[str] = []
    statements = []
    for field in fields:
        scope[f"_default_{field.name}"] = field.default if field.default_factory is MISSING else field.default_factory
        parameter, value = _write_parameter_and_value(field)
        if field.init:
            (keywords if field.kw_only else positional).append(parameter)
        if value:
            statements.append(f"_set(_self, {field.name!r}, {value})")
    if hasattr(cls, "__post_init__"):
        statements.append("_self.__post_init__()")
    parameters = [*positional, "*", *keywords] if keywords else positional
    exec(f"def __init__({', '.join(parameters)}): {'; '.join(statements) or 'pass'}", scope)  # noqa: S102 - field names
    initializer = scope["__init__"]
    initializer.__qualname__ = f"{cls.__qualname__}.__init__"
    initializer.__annotations__ = {field.name: field.type for field in fields if field.init} | {"return": None}
    return initializer


def _write_parameter_and_value(field: Field[Any]) -> tuple[str, str]:
    """Return the source of a field's parameter, and of its initial value, which is empty if it has none."""
    name = field.name
    default = f"_default_{name}"
    if field.default_factory is not MISSING:
        given_or_new = f"{default}() if {name} is _FROM_FACTORY else {name}"
        return f"{name}=_FROM_FACTORY", given_or_new if field.init else f"{default}()"
    if field.default is not MISSING:
        return f"{name}={default}", name if field.init else default
    return name, name if field.init else ""
