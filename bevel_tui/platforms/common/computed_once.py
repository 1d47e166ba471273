"""Cache results for the lifetime of a Network, which is safe because Networks are immutable."""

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
    """Memoize a pure function per Network.

    Arguments are compared by identity, so they must be immutable objects such as organizations. Results are shared, so
    they must be immutable too.
    """
    #: Network ID -> argument IDs -> (arguments, result); holding the arguments prevents their IDs from being reused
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
