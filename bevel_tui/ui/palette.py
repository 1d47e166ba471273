"""The command palette: commands of the current screen and all key actions, found by typing a few letters."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from functools import partial
from itertools import islice
from typing import NamedTuple

from textual.actions import parse as parse_action
from textual.binding import Binding
from textual.command import DiscoveryHit, Hit, Hits, Provider
from textual.content import Content

from bevel_tui.key_bindings import NO_KEY
from bevel_tui.views.text_filter import is_match, mark_matches


class PaletteCommand(NamedTuple):
    """One command of a screen, as `BaseScreen.commands` yields them."""

    title: str
    help: str
    run: Callable[[], object]


class Commands(Provider):
    """The commands of the active screen, its key bindings, then what is there on every screen.

    One provider keeps the order. Textual sorts several providers by their speed.
    """

    def _unique_commands(self) -> Iterable[PaletteCommand]:
        of_app = (PaletteCommand(*command[:3]) for command in self.app.get_system_commands(self.screen))
        by_title: dict[str, PaletteCommand] = {}
        for command in (
            *getattr(self.screen, "commands", tuple)(),
            *self._key_commands(),
            *self._unbound_commands(),
            *of_app,
        ):
            by_title.setdefault(command.title, command)
        return by_title.values()

    def _key_commands(self) -> Iterator[PaletteCommand]:
        listed_actions = {"app.command_palette", "command_palette"}
        for active in self.screen.active_bindings.values():
            binding = active.binding
            # actions without an id are Textual's own, such as cursor movements in fields
            if not (active.enabled and binding.description and binding.id) or binding.action in listed_actions:
                continue
            listed_actions.add(binding.action)
            key = self.app.get_key_display(binding)
            with_key = f"{active.tooltip} (key: {key})" if active.tooltip else f"Key: {key}"
            run = partial(self.app.run_action, binding.action, active.node)
            yield PaletteCommand(binding.description, active.tooltip if binding.key == NO_KEY else with_key, run)

    def _unbound_commands(self) -> Iterator[PaletteCommand]:
        """The screen's actions without a key. Textual lists only one active binding for each key, so these are read from the classes."""
        screen = self.screen
        for owner in type(screen).__mro__:
            for binding in vars(owner).get("BINDINGS", ()):
                if not (isinstance(binding, Binding) and binding.key == NO_KEY and binding.description):
                    continue
                _, name, parameters = parse_action(binding.action)
                if screen.check_action(name, parameters):
                    run = partial(self.app.run_action, binding.action, screen)
                    yield PaletteCommand(binding.description, binding.tooltip, run)

    async def discover(self) -> Hits:
        """All of them."""
        for command in self._unique_commands():
            yield DiscoveryHit(command.title, command.run, help=command.help)

    async def search(self, query: str) -> Hits:
        """Those that match."""
        matcher = self.matcher(query)
        for command in self._unique_commands():
            score = max(matcher.match(command.title), 0.8 * matcher.match(command.help))
            if score > 0:
                yield Hit(score, matcher.highlight(command.title), command.run, help=command.help)


#: the most places that the list shows
_MOST = 100


class PlaceProvider(Provider):
    """The places to which the user can go: those of the screen, the open screens, the runs, and Quit (`:q`)."""

    def _list_places(self) -> Iterator[PaletteCommand]:
        yield from getattr(self.screen, "places", tuple)()
        yield from getattr(self.app, "places", tuple)()

    async def discover(self) -> Hits:
        """The first places."""
        for place in islice(self._list_places(), _MOST):
            yield DiscoveryHit(place.title, place.run, help=place.help)

    async def search(self, query: str) -> Hits:
        """Places that contain all words. Those whose title begins with them come first."""
        matching = [place for place in self._list_places() if is_match(f"{place.title} {place.help}", query)]
        matching.sort(key=lambda place: _distance(place, query))
        for number, place in enumerate(matching[:_MOST]):
            yield Hit(1 - number / (_MOST + 1), _marked_title(place.title, query), place.run, help=place.help)


def _marked_title(title: str, query: str) -> Content:
    spans = mark_matches(((title, ""),), query)
    return Content.assemble(*((text, "bold underline" if kind else "") for text, kind in spans))


def _distance(place: PaletteCommand, query: str) -> tuple[int, int]:
    """How far a place is from the query: exact words come first, then a title that begins with it."""
    lower_query = query.lower().strip()
    title = place.title.lower()
    if lower_query in place.help.lower().split() or lower_query == title:
        return 0, len(title)
    return (1 if title.startswith(lower_query) else 2 if lower_query in title else 3), len(title)
