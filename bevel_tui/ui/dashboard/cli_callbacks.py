"""Functions that the command line gives to the dashboard, because screens must not import its modules."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from textual.screen import Screen

    from bevel_tui.network.model import Network
    from bevel_tui.operations.adopt.releases_to_networks import RunningNetwork
    from bevel_tui.records.checks import CheckResult
    from bevel_tui.ui.wizard.session import Setup


@dataclass(frozen=True, slots=True, kw_only=True)
class CliCallbacks:
    """- `find`: the networks in the clusters that others deployed. Raises BevelError.
    - `watch`: the dashboard of one network.
    - `test_paths`: starts a short-lived pod in each cluster of a network, and returns its checks of the connections
      between the clusters. Raises BevelError.
    - `connect`: writes connection files of a network to a folder, and returns sentences about them. Raises BevelError.
    - `setup`: the state of the wizard, for the actions on a whole network.
    """

    find: Callable[[], Awaitable[Sequence[RunningNetwork]]]
    watch: Callable[[Network], Screen[None]]
    test_paths: Callable[[Network], Awaitable[Sequence[CheckResult]]]
    connect: Callable[[Network, Path], Awaitable[Sequence[str]]]
    setup: Setup | None = None
