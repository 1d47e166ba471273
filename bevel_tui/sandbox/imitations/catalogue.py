"""Finds and applies the imitations for `sandbox up --imitate`.

Each module in this package lists the imitations that it defines in `IMITATIONS`.
"""

from __future__ import annotations

import fnmatch
import pkgutil
from collections.abc import Mapping, Sequence
from importlib import import_module

from bevel_tui.records.errors import BevelError, Code
from bevel_tui.sandbox import imitations
from bevel_tui.sandbox.apiserver.cluster import SimulatedCluster
from bevel_tui.sandbox.imitations.imitation import Imitation
from bevel_tui.sandbox.kubeconfig import KubeconfigEntry
from bevel_tui.sandbox.workloads.shared_state import World


def list_imitations() -> list[Imitation]:
    """Return all imitations, sorted by name."""
    modules = [
        import_module(f"{imitations.__name__}.{each.name}") for each in pkgutil.iter_modules(imitations.__path__)
    ]
    found = [imitation for module in modules for imitation in getattr(module, "IMITATIONS", ())]
    return sorted(found, key=lambda imitation: imitation.name)


def parse_imitation(text: str, contexts: Sequence[str]) -> tuple[Imitation, list[str]]:
    """Parse ``NAME[:CONTEXT]`` into an imitation and the contexts that it applies to.

    Raise BevelError(USAGE) if the name is unknown or no context matches.
    """
    name, _, pattern = text.partition(":")
    imitation = next((each for each in list_imitations() if each.name == name), None)
    if imitation is None:
        message = f"Unknown imitation {name!r}."
        raise BevelError(Code.USAGE, message, remedy="List the imitations with `bevel-tui sandbox imitations`.")
    matching_contexts = fnmatch.filter(contexts, pattern or "*")
    if not matching_contexts:
        message = f"No context matches {pattern!r} for the {name} imitation."
        raise BevelError(Code.USAGE, message, remedy=f"Use one of these: {', '.join(contexts)}.")
    return imitation, matching_contexts


async def apply_imitations(
    world: World, servers: Mapping[str, SimulatedCluster], texts: Sequence[str]
) -> list[KubeconfigEntry]:
    """Apply each ``NAME[:CONTEXT]`` imitation to a running sandbox, and return the entries for its kubeconfig.

    Raise BevelError(USAGE) if a name is unknown or no context matches.
    """
    entries = {name: server.kubeconfig_entry for name, server in servers.items()}
    for text in dict.fromkeys(texts):
        imitation, contexts = parse_imitation(text, list(servers))
        for context in contexts:
            if imitation.apply is not None:
                await imitation.apply(world, world.sites[context], servers[context])
            if imitation.edit_entry is not None:
                entries[context] = imitation.edit_entry(entries[context], list(entries.values()))
    return list(entries.values())
