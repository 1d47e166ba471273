"""Convert a plan to plain JSON data without secrets. `plan -o json` prints this data, and the plan ID is its digest.

Values may contain secret references (`SecretValue`, shown as ``<env:NAME>``) and the default passwords of Bevel's
charts. Passwords are masked based on their key names. References are shown, because they are already in the preset and
are not secret.
"""

from __future__ import annotations

import functools
import re
from collections.abc import Iterable, Mapping
from typing import Any

from bevel_tui.records.steps import (
    AddressStep,
    CheckStep,
    ClusterFact,
    DnsStep,
    DnsUpdate,
    Endpoint,
    HandoffStep,
    KeysStep,
    NamespaceStep,
    ObjectRef,
    ObjectValue,
    PasswordsStep,
    Recorded,
    ReleaseStep,
    SecretStep,
    SecretValue,
    Step,
    StepNeed,
)

MASK = "***"
#: cached results of `masked`, keyed by the `id` of each mapping. The mappings must outlive the cache
MaskedTrees = dict[int, dict[str, object]]

#: key names whose strings are treated as secrets...
SECRET_KEY = re.compile(r"passw(or)?d|passphrase|secret|token|credential|private_?key|api_?key|license_?key", re.I)
#: ...unless the key holds the name or location of a secret, or a switch
NOT_SECRET_KEY = re.compile(
    r"(secret|token)(_?name|_?engine|_?prefix|_?path|_?ref|_?type|_?arn)$|(pull|tls)_?secrets?$", re.I
)


def masked(value: object, key: str = "", cache: MaskedTrees | None = None) -> Any:
    """Convert a value tree to JSON data with secrets masked.

    References are shown by name, and strings under keys that look secret are replaced with ``***``. With a `cache`, a
    mapping that appears in many trees is only converted once.
    """
    if isinstance(value, Mapping):
        return _mask_mapping(value, {} if cache is None else cache)
    if isinstance(value, list | tuple):
        return [masked(item, key, cache) for item in value]
    if isinstance(value, SecretValue):
        return f"<env:{value.env}>" if value.env else f"<file:{value.file}>"
    if isinstance(value, ClusterFact):
        return f"<{str(value).strip('{}')}>"
    if isinstance(value, ObjectValue):
        return str(value)
    return MASK if isinstance(value, str) and value and is_secret_key(key) else value


def _mask_mapping(mapping: Mapping[str, object], cache: MaskedTrees) -> dict[str, object]:
    if id(mapping) in cache:
        return cache[id(mapping)]
    result: dict[str, object] = {}
    for key, item in mapping.items():  # check the common types first, because a large plan has millions of values
        name = str(key)
        if type(item) is str:
            result[name] = MASK if item and is_secret_key(name) else item
        elif type(item) is dict:
            result[name] = _mask_mapping(item, cache)
        elif type(item) is bool or type(item) is int:
            result[name] = item
        else:
            result[name] = masked(item, name, cache)
    # for an environment variable, the name indicates whether the value is secret
    variable = mapping.get("name") if "value" in mapping else None
    if isinstance(variable, str) and is_secret_key(variable):
        result["value"] = masked(mapping["value"], variable, cache)
    cache[id(mapping)] = result
    return result


@functools.lru_cache(maxsize=4096)
def is_secret_key(key: str) -> bool:
    """Return whether a string under this key must be masked."""
    return bool(SECRET_KEY.search(key)) and not NOT_SECRET_KEY.search(key)


def object_ref(ref: ObjectRef) -> dict[str, object]:
    """Return an object reference as JSON."""
    return {"apiVersion": ref.api_version, "kind": ref.kind, "namespace": ref.namespace, "name": ref.name}


def endpoint(item: Endpoint) -> dict[str, object]:
    """Return an endpoint as JSON."""
    return {
        "id": item.id,
        "cluster": item.cluster,
        "organization": item.organization,
        "release": item.release,
        "host": item.host,
        "port": item.port,
        "protocol": item.protocol,
        "probe": item.probe,
        "service": item.service,
        "exposed": item.exposed,
        "trust": None if item.trust is None else {**object_ref(item.trust[0]), "key": item.trust[1]},
        "certificate_names": list(item.certificate_names),
        **_omit_unset(address=masked(item.address), node_port=item.node_port),
        **_omit_unset(recorded=item.recorded and _convert_recorded(item.recorded)),
    }


def _omit_unset(**fields: object) -> dict[str, object]:
    """Return only the fields that are set, so that an optional field does not affect plans that don't use it.

    This matters because the plan ID is a digest of this data.
    """
    return {name: value for name, value in fields.items() if value}


def _convert_refs(refs: Iterable[ObjectRef]) -> list[dict[str, object]]:
    return [object_ref(ref) for ref in refs]


def _convert_recorded(item: Recorded) -> dict[str, object]:
    return {**object_ref(item.ref), "key": item.key, "entry": item.name, "address_at": item.address_at}


def step(item: Step, cache: MaskedTrees | None = None) -> dict[str, object]:
    """Return a step as JSON. Every kind of step has the same keys, with kind-specific data under ``detail``."""
    release = item if isinstance(item, ReleaseStep) else None
    return {
        "id": item.id,
        "kind": item.kind,
        "cluster": item.cluster,
        "namespace": item.namespace,
        "organization": item.organization,
        "managed": item.managed,
        "release": release.release if release else None,
        "chart": release.chart if release else None,
        "chart_version": release.chart_version if release else None,
        "values": masked(release.values, cache=cache) if release else {},
        "needs": sorted(item.needs),
        "produces": [
            {**object_ref(p.ref), "keys": list(p.keys), "private": list(p.private), "keep": p.keep}
            for p in (release.produces if release else ())
        ],
        "expects": [{**object_ref(e.ref), "hook": e.hook} for e in (release.expects if release else ())],
        "estimate": item.estimate,
        # `waits` lists the dependencies that are satisfied before the other step finishes
        "detail": {**_convert_detail(item), **_omit_unset(waits=[_convert_need(need) for need in item.waits])},
    }


def _convert_need(item: StepNeed) -> dict[str, object]:
    parts = _omit_unset(objects=_convert_refs(item.objects), names=list(item.names))
    return {"step": item.step, "until": item.until, **parts}


def _convert_detail(item: Step) -> dict[str, object]:
    if isinstance(item, NamespaceStep):
        return {"labels": dict(item.labels)}
    if isinstance(item, SecretStep):
        return {"name": item.name, "type": item.secret_type, "data": {k: masked(v, k) for k, v in item.data}}
    if isinstance(item, PasswordsStep):
        return {"name": item.name, "keys": item.keys, "password": None, "entries": [p.key for p in item.passwords]}
    if isinstance(item, KeysStep):
        return {"name": item.name, "keys": item.keys, "password": masked(item.password)}
    if isinstance(item, ReleaseStep):
        return _convert_release(item)
    if isinstance(item, HandoffStep):
        return _convert_handoff(item)
    if isinstance(item, AddressStep):
        node_ports = {str(port): number for port, number in item.node_ports.items()}
        forwarding = _omit_unset(public_address=item.public_address, node_ports=node_ports)
        return {"service": object_ref(item.service), "ports": list(item.ports), **forwarding}
    if isinstance(item, DnsStep):
        names = {"domain": item.domain, "hosts": list(item.hosts), "mode": item.mode, "address_step": item.address_step}
        return {**names, **_omit_unset(annotate=item.annotate, update=item.update and _convert_update(item.update))}
    if isinstance(item, CheckStep):
        return {"domain": item.domain, "endpoints": [e.id for e in item.endpoints]}
    raise TypeError(f"unknown kind of step: {type(item).__name__}")


def _convert_release(item: ReleaseStep) -> dict[str, object]:
    return {
        "origin": item.origin,
        "files": list(item.files),
        "patches": list(item.patches),
        "lane": item.lane,
        "endpoints": [e.id for e in item.endpoints],
        **_omit_unset(rerun=item.rerun, later=_convert_refs(item.later), awaits=_convert_refs(item.awaits)),
    }


def _convert_handoff(item: HandoffStep) -> dict[str, object]:
    return {
        "source": object_ref(item.source),
        "key": item.key,
        "keep": list(item.keep),
        "keep_base64": item.keep_base64,
        **_omit_unset(member=item.member, keep_fields=list(item.keep_fields), log=item.log and item.log.container),
        "target_cluster": item.target_cluster,
        "target_step": item.target_step,
        "target_file": item.target_file,
        "target_object": None if item.target_object is None else object_ref(item.target_object),
        "policy": item.policy,
        **({} if item.crossing is None else {"crossing": item.crossing, "receivers": list(item.receivers)}),
    }


def _convert_update(update: DnsUpdate) -> dict[str, object]:
    return {
        "server": update.server,
        "key_name": update.key_name,
        "key_algorithm": update.key_algorithm,
        "key": masked(update.key),
    }
