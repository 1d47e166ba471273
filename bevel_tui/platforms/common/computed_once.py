"""Results that are computed once for each Network and kept as long as it exists. Networks never change."""

from __future__ import annotations

import functools
import weakref
from collections.abc import Callable
from typing import Concatenate, ParamSpec, TypeVar

from bevel_tui.records.network import Network

Arguments = ParamSpec("Arguments")
Result = TypeVar("Result")


def compute_once(
    function: Callable[Concatenate[Network, Arguments], Result],
) -> Callable[Concatenate[Network, Arguments], Result]:
    """Let a pure function compute each of its results once for a Network.

    Arguments are told apart by identity, so they must be immutable objects, such as organizations. Results are shared
    and must be immutable, too.
    """
    #: id of a Network -> ids of the arguments -> the arguments, which thereby keep their ids, and the result
    results_by_network: dict[int, dict[tuple[int, ...], tuple[object, Result]]] = {}

    @functools.wraps(function)
    def find_result(network: Network, /, *arguments: Arguments.args, **options: Arguments.kwargs) -> Result:
        results = results_by_network.get(id(network))
        if results is None:
            results = results_by_network[id(network)] = {}
            weakref.finalize(network, results_by_network.pop, id(network), None).atexit = False
        key = tuple(map(id, (*arguments, *options.values())))
        if key not in results:
            results[key] = ((arguments, options), function(network, *arguments, **options))
        return results[key][1]

    return find_result
