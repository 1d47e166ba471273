"""Describe a running Corda network from its releases, open source or Enterprise. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from urllib.parse import urlsplit

from bevel_tui.platforms.common.adoption_records import (
    AdoptedMember,
    AdoptedNamespace,
    Description,
    InstalledRelease,
    as_planned,
    choose_version,
    list_installed,
    name_numbered,
    name_single,
    put_first,
)

DECIDED = {"corda-node": ("image.corda.tag",)}
COMMON = ("nodeConf.networkMapURL", "nodeConf.doormanURL")

endpoints = as_planned

#: the format of a preset's subject (`records.fields.Subject`)
_SUBJECT = re.compile(r"[A-Za-z]+=[^,=]+(,[A-Za-z]+=[^,=]+)*")
#: a host name that works only inside its own cluster
_INSIDE = re.compile(r"[^.]+\.[^.]+(\.svc(\.cluster\.local)?)?")


@dataclass(frozen=True, slots=True)
class CordaCharts:
    """The charts of one of the two platforms.

    - `services`: the chart with the doorman. `doorman`: its Service, with ``{}`` for the release.
    - `tag`: the value with the node's version.
    - `port`: the port that all nodes publish behind a gateway. None: each has its own, in ``global.proxy.p2p``.
    - `planned`: chart -> planned name of the founder's release, with ``{}`` for the organization.
    """

    node: str
    services: str
    doorman: str
    tag: str
    planned: Mapping[str, str]
    port: int | None = None

    def shared(self, place: AdoptedNamespace) -> frozenset[str]:
        """The doorman's host, with which all nodes of a network register."""
        hosts = {urlsplit(node.text("nodeConf.doormanURL")).hostname or "" for node in place.of(self.node)}
        for release in place.of(self.services):
            if release.text("global.proxy.provider") == "ambassador":
                hosts.add(f"{release.name}-doorman.{release.text('global.proxy.externalUrlSuffix')}")
            else:
                hosts.add(f"{self.doorman.format(release.name)}.{place.namespace}")
        return frozenset(f"{place.cluster}/{host}" if _INSIDE.fullmatch(host) else host for host in hosts - {""})

    def describe(self, places: Sequence[AdoptedNamespace]) -> Description:
        """See `Adoption.describe`."""
        founder = next((place for place in places if place.of(self.services)), None)
        if founder is None:
            place_names = ", ".join(map(str, places))
            raise ValueError(
                f"the doorman for {place_names} is in another cluster; add the context of the organization that runs it"
            )
        nodes = list_installed(places, self.node)
        settings, unknown = choose_version(nodes, self.tag, "nodes are running versions")
        notaries = [node for node in nodes if _is_notary(node)]
        if notaries and not notaries[0].on("nodeConf.notary.validating", True):
            settings["validating"] = False
        members = [self._member(place) for place in put_first(founder, places)]
        return Description(platform=settings, members=members, unknown=unknown)

    def _member(self, place: AdoptedNamespace) -> AdoptedMember:
        name = place.organization
        nodes = [node for node in place.of(self.node) if not _is_notary(node)]
        notaries = [node for node in place.of(self.node) if _is_notary(node)]
        subject = next((text for node in (*nodes, *notaries) if (text := node.text("nodeConf.legalName"))), "")
        names: dict[str, str] = {}
        for chart, planned in self.planned.items():
            names |= name_single(planned.format(name), place.of(chart))
        return AdoptedMember(
            place=place,
            name=name,
            nodes={"notaries": len(notaries), "nodes": len(nodes)},
            names=names | name_numbered(f"notary-{name}", notaries) | name_numbered(f"node-{name}", nodes),
            ports={node.name: port for node in (*notaries, *nodes) if (port := self._read_port(node))},
            more={"subject": subject} if _SUBJECT.fullmatch(subject) else {},
        )

    def _read_port(self, node: InstalledRelease) -> int:
        """The port that a node publishes at its gateway. 0 without one."""
        if node.text("global.proxy.provider") != "ambassador":
            return 0
        return self.port or int(node.value("global.proxy.p2p", 0))


def _is_notary(node: InstalledRelease) -> bool:
    """Whether a node is a notary. Enterprise has notary values only for notaries; open source has a switch."""
    settings = node.value("nodeConf.notary")
    return bool(settings) and bool(settings.get("enabled", True))


_CHARTS = CordaCharts(
    node="corda-node",
    services="corda-network-service",
    doorman="{}-doorman",
    tag="image.corda.tag",
    planned={"corda-init": "init", "corda-network-service": "{}"},
)

shared = _CHARTS.shared
describe = _CHARTS.describe
