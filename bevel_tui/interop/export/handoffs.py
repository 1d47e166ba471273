"""Export handoffs as scripts or External Secrets objects, because other tools cannot copy data between releases.

Only the data that the plan allows is copied: either a single key, or an object reduced to its allowed keys.
"""

from __future__ import annotations

import json
import re

from bevel_tui.interop.export.releases import ExportPlan
from bevel_tui.records.commands import kubectl
from bevel_tui.records.objects import MutableObject
from bevel_tui.records.steps import ContainerLog, HandoffStep, ObjectRef
from bevel_tui.text import shell


def slug(handoff: HandoffStep) -> str:
    """Return the handoff's ID in a form that is safe to use as a file name."""
    return re.sub(r"[^a-z0-9]+", "-", handoff.id.lower()).strip("-")


def render_script(export_plan: ExportPlan, handoff: HandoffStep, chart: str | None) -> str:
    """Return a POSIX shell script that performs one handoff. `chart` is the directory of the chart that receives the
    file.

    The user runs the script in the export directory. It requires kubectl, jq and base64, and stops at the first error.
    """
    source = handoff.source
    lines = [
        "#!/bin/sh",
        f"# {handoff.id}: {source.kind} {source.name} of {handoff.cluster}/{source.namespace}.",
        "# Written by bevel-tui. It copies only public material.",
        "set -eu",
    ]
    if handoff.crossing == "import":
        lines += ['from=$(realpath "${1:?name the file that was handed over}")']
    lines += ['cd "$(dirname "$0")/.."', "umask 077", *_render_commands(export_plan, handoff, chart)]
    return "\n".join(lines) + "\n"


def outgoing_file(handoff: HandoffStep) -> str:
    """Return the path of the file that the handoff script writes for another operator to import."""
    return f"outgoing/{slug(handoff)}" + ("" if handoff.target_file else ".json")


def _render_commands(export_plan: ExportPlan, handoff: HandoffStep, chart: str | None) -> list[str]:
    """Return the body of the handoff script.

    A handoff between operators goes through a file, because neither can read the other's cluster.
    """
    context = export_plan.context(handoff.cluster)
    into = handoff.target_object
    command = (
        _build_content_command(handoff, context) if into is None else _build_object_command(handoff, into, context)
    )
    if handoff.crossing == "export":
        return _to_file(command, outgoing_file(handoff))
    if into is None:
        if chart is None:
            raise ValueError(f"{handoff.id} writes a file for a chart that is not in this export")
        target = f"{chart}/{handoff.target_file}"
        return _to_file('cat "$from"' if handoff.crossing == "import" else command, target)
    file = '"$from"' if handoff.crossing == "import" else "-"
    apply = kubectl(into.namespace, f"apply -f {file}").for_context(export_plan.context(handoff.target_cluster))
    return [apply.render() if handoff.crossing == "import" else f"{command} | {apply.render()}"]


def _to_file(command: str, target: str) -> list[str]:
    """Return shell commands that save the output of `command` via a temporary file, so that `target` is never
    incomplete.
    """
    part = shell.quoted(f"{target}.part")
    folder = shell.quoted(target.rsplit("/", maxsplit=1)[0])
    return [f"mkdir -p {folder}", f"{command} > {part}", f"test -s {part}", f"mv {part} {shell.quoted(target)}"]


def _build_key_filter(handoff: HandoffStep) -> str:
    """Return a jq filter that extracts the value of the handoff's key, decoding base64 where needed."""
    read = f".data[{json.dumps(handoff.key)}] // error({json.dumps('no key ' + str(handoff.key))})"
    decode = handoff.source.kind == "Secret" and not handoff.keep_base64
    value_filter = f"({read})" + (" | @base64d" if decode else "")
    if handoff.member is not None:
        # the chart expects JSON
        return f"{value_filter} | fromjson | .[{json.dumps(handoff.member)}] | tojson"
    if handoff.keep_fields:
        parts = " | ".join(_keep_field(field) for field in handoff.keep_fields)
        return f"{value_filter} | fromjson | . as $all | {{}} | {parts} | tojson"
    return value_filter


def _keep_field(field: str) -> str:
    path = json.dumps(field.split("."))
    return f"setpath({path}; $all | getpath({path}))"


def _build_content_command(handoff: HandoffStep, context: str) -> str:
    source = handoff.source
    if handoff.log is not None:
        return _build_log_command(handoff.source, handoff.log, context)
    get = kubectl(source.namespace, f"get {source.kind.lower()} {source.name} -o json").for_context(context).render()
    if handoff.key is not None:
        return f"{get} | jq -ej {shell.quoted(_build_key_filter(handoff))}"
    reduced = (
        "{apiVersion, kind, metadata: {name: .metadata.name, namespace: .metadata.namespace}, data: "
        f"(.data | {_select_keys(handoff)})}}"
    )
    return f"{get} | jq -ecj {shell.quoted(reduced)}"


def _select_keys(handoff: HandoffStep) -> str:
    return "{" + ", ".join(json.dumps(key) for key in handoff.keep) + "}" if handoff.keep else "."


def _build_log_command(pod: ObjectRef, log: ContainerLog, context: str) -> str:
    # the plan's regular expressions use jq's syntax, which differs from sed's
    match = f'[inputs | match({json.dumps(f"^(?:{log.pattern})$")}).captures[0].string] | last // error("not said yet")'
    logs = kubectl(pod.namespace, f"logs {pod.name} -c {log.container}").for_context(context)
    return f"{logs.render()} | jq -Rnj {shell.quoted(match)}"


def _build_object_command(handoff: HandoffStep, into: ObjectRef, context: str) -> str:
    """Return a shell command that prints the target object as JSON."""
    source = handoff.source
    object_head = f'{{apiVersion: "v1", kind: "{into.kind}", metadata: {{name: "{into.name}", namespace: "{into.namespace}"}}, data: '
    encode = into.kind == "Secret"
    if handoff.log is not None:
        value = "$value | @base64" if encode else "$value"
        object_text = shell.quoted(f"{object_head}{{{json.dumps(str(handoff.key))}: ({value})}}}}")
        return f'jq -en --arg value "$({_build_log_command(handoff.source, handoff.log, context)})" {object_text}'
    get = kubectl(source.namespace, f"get {source.kind.lower()} {source.name} -o json").for_context(context).render()
    if handoff.key is not None:
        value_filter = _build_key_filter(handoff) + (" | @base64" if encode else "")
        return f"{get} | jq -e {shell.quoted(f'{object_head}{{{json.dumps(handoff.key)}: ({value_filter})}}}}')}"
    recode = ""
    if source.kind == "Secret" and not encode:
        recode = " | map_values(@base64d)"
    elif source.kind != "Secret" and encode:
        recode = " | map_values(@base64)"
    return f"{get} | jq -e {shell.quoted(f'{object_head}(.data | {_select_keys(handoff)}{recode})}}')}"


# ---------------------------------------------------------------- External Secrets


def build_external_secrets(handoff: HandoffStep, store: str) -> dict[str, MutableObject]:
    """Return a PushSecret for the source cluster and an ExternalSecret for the target cluster, keyed by cluster.

    Both use the ClusterSecretStore `store`. The result is empty if External Secrets cannot perform the handoff: it can
    only copy keys between Secrets, and cannot write chart files.
    """
    into = handoff.target_object
    source = handoff.source
    if into is None or into.kind != "Secret" or source.kind != "Secret" or handoff.key is not None or not handoff.keep:
        return {}
    if handoff.cluster == handoff.target_cluster or handoff.crossing is not None:
        return {}
    remote = slug(handoff)
    push: MutableObject = {
        "apiVersion": "external-secrets.io/v1alpha1",
        "kind": "PushSecret",
        "metadata": {"name": remote, "namespace": source.namespace},
        "spec": {
            "refreshInterval": "1m",
            "secretStoreRefs": [{"name": store, "kind": "ClusterSecretStore"}],
            "selector": {"secret": {"name": source.name}},
            "data": [
                {"match": {"secretKey": key, "remoteRef": {"remoteKey": remote, "property": key}}}
                for key in handoff.keep
            ],
        },
    }
    pull = external_secret(into.name, str(into.namespace), store, {key: (remote, key) for key in handoff.keep})
    return {handoff.cluster: push, handoff.target_cluster: pull}


def external_secret(name: str, namespace: str, store: str, keys: dict[str, tuple[str, str]]) -> MutableObject:
    """Build an ExternalSecret that creates the Secret `name`.

    `keys` maps each data key to a (remote key, property) pair.
    """
    return {
        "apiVersion": "external-secrets.io/v1",
        "kind": "ExternalSecret",
        "metadata": {"name": name, "namespace": namespace},
        "spec": {
            "refreshInterval": "1m",
            "secretStoreRef": {"name": store, "kind": "ClusterSecretStore"},
            "target": {"name": name},
            "data": [
                {"secretKey": key, "remoteRef": {"key": remote, "property": part}}
                for key, (remote, part) in keys.items()
            ],
        },
    }
