"""What the platforms and gateways of this version simulate: the programs of their containers, and their components'
answers."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable, Iterator, Mapping
from importlib import import_module
from typing import TYPE_CHECKING, Any

from bevel_tui.plan.chart_manifests import behaviours
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.sandbox.workloads.behaviour_lookup import Catalogue
from bevel_tui.sandbox.workloads.shared_state import PlatformServices

if TYPE_CHECKING:
    from bevel_tui.sandbox.workloads.fault import Fault


def load_catalogue() -> Catalogue:
    """The behaviour of all charts."""
    return Catalogue(behaviours().values())


def load_programs() -> Mapping[str, Callable[[Any], Awaitable[None]]]:
    """The programs of all containers, by the names in the catalogue."""
    from bevel_tui.platforms.common.simulated import jobs

    programs = dict(jobs.CONTAINERS)
    for module in _load_modules("simulation"):
        programs.update(module.CONTAINERS)
    return programs


def load_services() -> tuple[PlatformServices, ...]:
    """The answers of each platform's components."""
    return tuple(module.SERVICES for module in _load_modules("simulated_services"))


def join_services(services: Iterable[PlatformServices]) -> PlatformServices:
    """The answers of all platforms' components."""
    return PlatformServices(
        http={protocol: answer for service in services for protocol, answer in service.http.items()},
        raw={protocol: answer for service in services for protocol, answer in service.raw.items()},
        grpc={path: answer for service in services for path, answer in service.grpc.items()},
        pods={check_kind: answer for service in services for check_kind, answer in service.pods.items()},
    )


def load_faults() -> tuple[Fault, ...]:
    """The faults that only the releases of one platform can have."""
    return tuple(fault for module in _load_modules("faults") for fault in module.FAULTS)


def _load_modules(part: str) -> Iterator[Any]:
    """The modules of all platforms for `part`, without duplicates, because platforms can share one."""
    names = [record.modules[part] for record in PLATFORMS.values() if part in record.modules]
    return map(import_module, dict.fromkeys(names))
