"""A `dataclass` decorator that generates a class's methods when the class is first used.

The standard decorator compiles up to six functions per class at import, which took a sixth of the CPU time of `status`,
although a command only uses a third of the classes that it imports. The result is the same as the standard decorator's,
which does all the work. With `slots=True`, that one also moves the methods to a second class. Here, the second class
comes first. Classes without slots are not deferred.
"""

from __future__ import annotations

import dataclasses
import inspect
import threading
from collections.abc import Callable, Mapping
from functools import partial
from typing import TYPE_CHECKING, Any

__all__ = ["dataclass"]

#: Creating, unpickling, matching, subclassing or inspecting a dataclass reads one of these first.
_TRIGGERS = ("__init__", "__setstate__", "__match_args__", "__dataclass_fields__", "__dataclass_params__")
_NOT_FIELDS = ("ClassVar", "KW_ONLY")
_LOCK = threading.RLock()


class _DeferredAttribute:
    """Stands in for an attribute of `cls` until something reads it."""

    __slots__ = ("_cls", "_complete", "_name")

    def __init__(self, cls: type, name: str, complete: Callable[[], None]) -> None:
        self._cls = cls
        self._name = name
        self._complete = complete

    def __get__(self, instance: object, owner: type | None = None) -> object:
        with _LOCK:
            if vars(self._cls).get(self._name) is self:
                self._complete()
        value = getattr(self._cls, self._name)
        return value.__get__(instance, owner) if inspect.isfunction(value) else value


def _add_generated_members(cls: type, template: type, options: Mapping[str, bool]) -> None:
    written = dict(vars(template))
    members = vars(dataclasses.dataclass(template, **options))
    for name, value in members.items():
        is_generated = name not in written or written[name] is not value
        if is_generated and name not in _TRIGGERS and not inspect.ismemberdescriptor(value):
            setattr(cls, name, value)
    # These come last, because other threads use the class without the lock as soon as they are replaced.
    for name in _TRIGGERS:
        if name in members:
            setattr(cls, name, members[name])
        else:
            delattr(cls, name)


def _defer(template: type | None = None, /, **options: bool) -> Any:
    if template is None:
        return partial(_defer, **options)
    if not options.get("slots"):
        return dataclasses.dataclass(template, **options)
    annotations = inspect.get_annotations(template)
    names = [name for name, annotation in annotations.items() if not annotation.startswith(_NOT_FIELDS)]
    inherited = {name for base in template.__mro__[1:] for name in vars(base).get("__slots__", ())}
    omitted = {*names, "__dict__", "__weakref__"}
    members = {name: value for name, value in vars(template).items() if name not in omitted}
    members["__slots__"] = tuple(name for name in names if name not in inherited)
    members["__qualname__"] = template.__qualname__
    cls = type(template)(template.__name__, template.__bases__, members)
    complete = partial(_add_generated_members, cls, template, options)
    for name in _TRIGGERS:
        setattr(cls, name, _DeferredAttribute(cls, name, complete))
    return cls


if TYPE_CHECKING:
    from dataclasses import dataclass
else:
    dataclass = _defer
