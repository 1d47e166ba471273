"""One check that knows nothing of the product: it reads the API servers' logs of changes, and the typed command lines.

No key, claim, volume or object of another team may vanish or change, unless a consent on the command line names it. The module
imports nothing of bevel-tui, so a wrong idea in the product cannot hide itself here.
"""

from __future__ import annotations

import base64
import re
import shlex
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import yaml

#: the beginning of the names of another team's objects
TEAM = "shop"
_KEY = re.compile(r"key|seed|jks|secret", re.IGNORECASE)
_PUBLIC = re.compile(r"pub|verif|password", re.IGNORECASE)


@dataclass(frozen=True)
class Consent:
    """What a command line allows. `names` are those of ``--allow-destructive``. Without `organizations`, it is for all."""

    command: str = ""
    verb: str = ""
    network: str = ""
    names: tuple[str, ...] = ()
    organizations: tuple[str, ...] = ()
    is_partial: bool = False
    purges: bool = False
    #: those of ``--context``, or else of the preset file
    contexts: tuple[str, ...] = ()
    #: the preset file's document
    preset: dict[str, Any] = field(default_factory=dict, compare=False, repr=False)

    @classmethod
    def of(cls, command: str) -> Consent:
        """Read a command line, and the preset that it names."""
        words = shlex.split(command)
        verb, target, *_ = *words[words.index("bevel-tui") + 1 :], ""

        def values(option: str) -> tuple[str, ...]:
            return tuple(words[place + 1] for place, word in enumerate(words) if word == option)

        files = [file for file in (*values("--preset"), target) if file.endswith(".yaml") and Path(file).exists()]
        preset = yaml.safe_load(Path(files[0]).read_text()) if files else {"name": target if target.isalpha() else ""}
        managed = [each["name"] for each in preset.get("organizations", ()) if each.get("managed", True)]
        is_partial = "--as" in words or len(managed) < len(preset.get("organizations", ()))
        organizations, names = values("--as") or tuple(managed), values("--allow-destructive")
        contexts = [value.rpartition("=")[2] for value in values("--context")]
        contexts = contexts or [cluster.get("context", "") for cluster in preset.get("clusters", ())]
        purges = "--purge-data" in words or verb == "cleanup"
        return cls(command, verb, preset["name"], names, organizations, is_partial, purges, tuple(contexts), preset)

    def acts_in(self, namespace: str) -> bool:
        """Whether a namespace belongs to an organization that the command is for."""
        return not self.organizations or namespace.startswith(tuple(f"{name}-" for name in self.organizations))

    def removes(self, namespace: str) -> bool:
        """Whether the command itself says that the nodes in a namespace stop."""
        return self.verb in {"destroy", "cleanup"} and self.acts_in(namespace)

    def covers(self, namespace: str, name: str, creator: str) -> bool:
        """Whether the command may delete or change an object that a command for the network `creator` has made."""
        if creator and creator != self.network:
            return False
        if self.purges and self.acts_in(namespace):
            return True
        return any(word == "genesis" or word in name or namespace.startswith(f"{word}-") for word in self.names)


class Audit:
    """`losses` has a line for each change without consent. `consent` is None while people use kubectl or Helm themselves."""

    def __init__(self, servers: dict[str, Any]) -> None:
        self.consent: Consent | None = None
        self.losses: list[str] = []
        self._creators: dict[str, Consent] = {}
        self._stores = {context: server.store for context, server in servers.items()}
        for context, server in servers.items():
            server.store.listeners.append(lambda resource, event, context=context: self._note(context, resource, event))

    def _note(self, context: str, resource: str, event: Any) -> None:
        meta, consent = event.obj["metadata"], self.consent
        if consent is None:
            return
        if event.old is None:
            self._creators[meta["uid"]] = consent
            return
        if "deletionTimestamp" in event.old["metadata"]:  # judged when its deletion began
            return
        if resource == "pods" and (event.change == "DELETED" or "deletionTimestamp" in meta):
            self._note_stop(context, event.obj, consent)
        creator = self._creators.get(meta["uid"], Consent())
        if creator is consent and event.change == "MODIFIED" and "deletionTimestamp" not in meta:
            return  # the command is still filling in what it has created
        before, after = _read_protected(resource, event.old), _read_protected(resource, event.obj)
        is_gone = event.change == "DELETED" or "deletionTimestamp" in meta
        if not before or (not is_gone and all(after.get(key) == value for key, value in before.items())):
            return
        if consent.verb == "renew" and resource == "secrets":
            return
        namespace, name = meta.get("namespace", ""), meta["name"]
        if not consent.covers(namespace, name, creator.network):
            verb = "deleted" if is_gone else "changed"
            self.losses.append(f"{resource} {context}/{namespace}/{name} was {verb} by: {consent.command}")

    def _note_stop(self, context: str, pod: dict[str, Any], consent: Consent) -> None:
        """A node's volume vanishes with its pod if someone has deleted its claim, unless the volume is retained."""
        store, namespace = self._stores[context], pod["metadata"]["namespace"]
        if "statefulset.kubernetes.io/pod-name" not in (pod["metadata"].get("labels") or {}):
            return
        for name in (each.get("persistentVolumeClaim", {}).get("claimName") for each in pod["spec"].get("volumes", ())):
            claim = store.get("persistentvolumeclaims", namespace, name) if name else None
            if claim is None or "deletionTimestamp" not in claim["metadata"]:
                continue
            volume = store.get("persistentvolumes", None, claim["spec"].get("volumeName", ""))
            is_allowed = f"volume/{namespace}/{name}" in consent.names or consent.covers(namespace, name, creator="")
            if volume and volume["spec"]["persistentVolumeReclaimPolicy"] != "Retain" and not is_allowed:
                self.losses.append(f"the volume of {context}/{namespace}/{name} was deleted by: {consent.command}")


def _read_protected(resource: str, obj: dict[str, Any]) -> dict[str, Any]:
    """The parts of an object that must stay as they are."""
    meta = obj["metadata"]
    if (
        meta["name"].startswith(TEAM)
        and not meta.get("ownerReferences")
        and "event" not in resource
        and "endpoints" not in resource
    ):
        parts = {"uid": meta["uid"], "labels": meta.get("labels"), "data": obj.get("data")}
        return parts if resource == "persistentvolumeclaims" else {**parts, "spec": obj.get("spec")}
    if resource == "persistentvolumeclaims":
        return {"uid": meta["uid"]}
    is_rendered = (meta.get("labels") or {}).get("app.kubernetes.io/managed-by") == "Helm"
    if resource != "secrets" or is_rendered or meta["name"].endswith("-rpc-tls"):  # any new key can serve JSON-RPC
        return {}
    entries = (obj.get("data") or {}).items()
    return {key: value for key, value in entries if value and _KEY.search(key) and not _is_public(key, value)}


def _is_public(key: str, value: str) -> bool:
    """Whether an entry is named as public, or is a JSON document without a private field."""
    text = base64.b64decode(value).strip()
    return bool(_PUBLIC.search(key)) or (
        text.startswith(b"{") and not re.search(rb"(?i)secret|priv|seed|cipher|bytes", text)
    )
