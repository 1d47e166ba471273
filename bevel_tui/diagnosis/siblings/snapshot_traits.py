"""Describe a node by what every snapshot has: its images, its manual changes and its own answers."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.diagnosis.rules.manual_changes import list_own_changes
from bevel_tui.diagnosis.siblings.replicas import Replica
from bevel_tui.kubernetes_objects.changed_objects import name_field
from bevel_tui.records.node_traits import PodReading, Trait
from bevel_tui.records.objects import KubeObject, parse_time

#: the length of ``sha256:`` and twelve digits, which is how container tools abbreviate a digest
_SHORT_DIGEST = 19
#: facts that follow from the plan or from the failure
_HARMLESS_FACTS = frozenset({"version", "syncing"})


def describe_replica(replica: Replica) -> PodReading:
    """Return all that is known about a replica."""
    reading = replica.cluster.readings.get(replica.pod.uid, PodReading())
    traits = (*describe_images(replica), *describe_changes(replica), *describe_ledger_facts(replica), *reading.traits)
    return PodReading(("image", "release", "ledger", *reading.sources), traits)


def describe_images(replica: Replica) -> Iterator[Trait]:
    """Yield the digest of each container. The fingerprint lists all digests under which its machine knows the image.

    Digests are only comparable for the same tag, architecture and runtime, so these are in the trait's name. That is
    why a rolling upgrade makes no difference.
    """
    machine = KubeObject(replica.cluster.find("Node", None, replica.pod.pod_spec.node_name))
    architecture = machine.status.text("nodeInfo", "architecture")
    runtime = machine.status.text("nodeInfo", "containerRuntimeVersion").partition(":")[0]
    images = {container.name: container.image for container in replica.pod.pod_spec.containers}
    for status in replica.pod.statuses if architecture else ():
        image = images.get(status.name, "")
        # snapshots of version 0.10 have no IDs, but the machine lists the digest that it last pulled for each tag
        digests = _list_digests(machine, status.text("imageID") if "imageID" in status else status.image)
        if digests and "@" not in image:
            name = f"image {image} ({architecture}, {runtime})"
            shown = digests[0][:_SHORT_DIGEST]
            yield Trait("image", name, shown, " ".join(digests), origin=status.name, since=status.running.started_at)


def _list_digests(machine: KubeObject, reference: str) -> list[str]:
    names = [reference]
    for image in machine.status.parts("images"):
        if reference in image.texts("names"):
            names += image.texts("names")
    return list(dict.fromkeys(name.partition("@")[2] for name in names if "@" in name))


def describe_changes(replica: Replica) -> Iterator[Trait]:
    """Yield the fields of the node's workload and configuration that differ from their releases."""
    for change in list_own_changes(replica.cluster, replica.node.release, replica.pod):
        origin = f"{change.kind}/{change.name}"
        for field in change.fields:
            planned, value = change.values.get(field, ("", ""))
            name = replica.generalize(f"{change.kind} field {name_field(field)}")
            yield Trait("release", name, value, planned=planned, origin=origin, since=parse_time(change.when))


def describe_ledger_facts(replica: Replica) -> Iterator[Trait]:
    """Yield what the node says about its version, its rules and its contact with the others."""
    for answer in replica.state.answers:
        facts = answer.activity.facts if answer.activity else {}
        for name, value in facts.items():
            yield Trait("ledger", name, value, is_suspect=name not in _HARMLESS_FACTS)
    for figures in replica.state.figures:
        place = f" in {figures.channel}" if figures.channel else ""
        if figures.has_leader is not None:
            yield Trait("ledger", f"has a leader{place}", "yes" if figures.has_leader else "no", is_suspect=False)
        elif figures.peers is not None:
            yield Trait("ledger", f"has peers{place}", "yes" if figures.peers else "no", is_suspect=False)
