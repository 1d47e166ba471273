"""What the platforms and gateways of this version simulate: the programs of their containers, and their components'
answers."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable, Iterator, Mapping
from importlib import import_module
from importlib.util import find_spec
from pkgutil import iter_modules
from types import ModuleType

from bevel_tui.plan.chart_manifests import behaviours
from bevel_tui.platforms.folders import FOLDERS
from bevel_tui.sandbox import ledgers
from bevel_tui.sandbox.workloads.behaviour_lookup import Catalogue
from bevel_tui.sandbox.workloads.fake_containers import PodContext
from bevel_tui.sandbox.workloads.fault import Fault
from bevel_tui.sandbox.workloads.shared_state import PlatformServices


def load_catalogue() -> Catalogue:
    """The behaviour of all charts."""
    return Catalogue(behaviours().values())


def load_programs() -> Mapping[str, Callable[[PodContext], Awaitable[None]]]:
    """The programs of all containers, by the names in the catalogue."""
    from bevel_tui.sandbox.gateway.programs import CONTAINERS
    from bevel_tui.sandbox.ledgers.common import jobs

    programs = {**jobs.CONTAINERS, **CONTAINERS}
    for module in _load_modules("programs"):
        programs.update(module.CONTAINERS)
    return programs


def load_services() -> tuple[PlatformServices, ...]:
    """The answers of each platform's components."""
    return tuple(module.SERVICES for module in _load_modules("services"))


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


def _load_modules(name: str) -> Iterator[ModuleType]:
    """The module `name` of each simulated ledger that has one. Shared folders come first, so a ledger can override them."""
    folders = [package.name for package in iter_modules(ledgers.__path__) if package.ispkg]
    shared_folders = [folder for folder in folders if folder not in FOLDERS]
    for folder in (*shared_folders, *FOLDERS):
        module_name = f"{ledgers.__name__}.{folder}.{name}"
        if folder in folders and find_spec(module_name) is not None:
            yield import_module(module_name)
