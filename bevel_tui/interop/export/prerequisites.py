"""Export the objects that a cluster needs before its first release: namespaces, and Secrets whose values must stay out
of files.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable, Mapping, Sequence

from bevel_tui.interop.export.handoffs import build_external_secrets, external_secret
from bevel_tui.interop.export.releases import FILL_IN, ExportPlan, MissingValue, export_values, is_key_step
from bevel_tui.platforms.registry import node_keys
from bevel_tui.records.commands import kubectl
from bevel_tui.records.objects import MutableObject
from bevel_tui.records.steps import (
    ClusterFact,
    KeysStep,
    NamespaceStep,
    ObjectValue,
    PasswordsStep,
    ReleaseStep,
    SecretStep,
    SecretValue,
)
from bevel_tui.text import shell

#: the Secret with a release's secret values, in the release's namespace
VALUES_SECRET = "bevel-tui-values-{}"  # noqa: S105 - a name
#: The only key in that Secret. With one key per value and `targetPath`, Flux would parse the values like `--set` does,
#: treating commas, braces and backslashes as syntax and digits as numbers (fluxcd/pkg, chartutil/values.go).
VALUES_KEY = "values.yaml"


def build_namespaces(export_plan: ExportPlan, cluster: str) -> list[MutableObject]:
    """Return the Namespace manifests for a cluster."""
    return [
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": step.namespace, "labels": dict(step.labels)}}
        for step in export_plan.plan.steps
        if isinstance(step, NamespaceStep) and step.cluster == cluster and step.managed
    ]


def list_secrets(export_plan: ExportPlan, cluster: str) -> list[SecretStep]:
    """Return the steps for the Secrets that the charts need in a cluster."""
    return [s for s in export_plan.plan.steps if isinstance(s, SecretStep) and s.cluster == cluster and s.managed]


def list_keys(export_plan: ExportPlan) -> list[KeysStep]:
    """Return the steps for the Secrets with node keys, which bevel-tui would generate during a deployment."""
    return [step for step in export_plan.plan.steps if is_key_step(step)]


def list_passwords(export_plan: ExportPlan, cluster: str | None = None) -> list[PasswordsStep]:
    """Return the steps for the Secrets with generated passwords, for one cluster or for all clusters."""
    steps = [step for step in export_plan.plan.steps if isinstance(step, PasswordsStep) and step.managed]
    return [step for step in steps if cluster in (None, step.cluster)]


def _list_releases_with_secrets(export_plan: ExportPlan, cluster: str) -> list[ReleaseStep]:
    return [release for release in export_plan.releases if release.cluster == cluster and list_secret_gaps(release)]


def list_secret_gaps(step: ReleaseStep) -> tuple[MissingValue, ...]:
    """Return a release's secret values, which are left out of the exported files."""
    return tuple(gap for gap in export_values(step)[1] if isinstance(gap.value, SecretValue))


def secret_part(step: ReleaseStep, write: Callable[[MissingValue], str]) -> str:
    """Return the parts of a release's values that contain secrets, as JSON. `write` supplies the text for each secret.

    Lists are included in full, because Helm replaces lists instead of merging them.
    """
    return _render_part(step.values, (), write, whole=False)


def _render_part(
    value: object, path: tuple[str | int, ...], write: Callable[[MissingValue], str], *, whole: bool
) -> str:
    if isinstance(value, SecretValue):
        return write(MissingValue(path, value))
    if isinstance(value, Mapping):
        fields = [
            f"{json.dumps(str(key))}: {_render_part(item, (*path, str(key)), write, whole=whole)}"
            for key, item in value.items()
            if whole or _contains_secret(item)
        ]
        return f"{{{', '.join(fields)}}}"
    if isinstance(value, list | tuple):
        return f"[{', '.join(_render_part(item, (*path, i), write, whole=True) for i, item in enumerate(value))}]"
    return json.dumps(FILL_IN if isinstance(value, ClusterFact | ObjectValue) else value)


def _contains_secret(value: object) -> bool:
    if isinstance(value, Mapping):
        return any(map(_contains_secret, value.values()))
    if isinstance(value, list | tuple):
        return any(map(_contains_secret, value))
    return isinstance(value, SecretValue)


def build_store_objects(export_plan: ExportPlan, cluster: str, store: str | None) -> list[MutableObject]:
    """Return the External Secrets objects that create a cluster's Secrets and perform its handoffs.

    The result is empty if there is no ClusterSecretStore. Remote keys are named after the preset's secret references.
    """
    if store is None:
        return []
    manifests = [_build_given_secret(step, store) for step in list_secrets(export_plan, cluster)]
    for step in list_keys(export_plan):
        if step.cluster == cluster:
            manifests.append(_build_generated_secret(step, node_keys(step.keys).NAMES, store))
    for step in list_passwords(export_plan, cluster):
        manifests.append(_build_generated_secret(step, [password.key for password in step.passwords], store))
    manifests += [_build_values_secret(release, store) for release in _list_releases_with_secrets(export_plan, cluster)]
    for handoff in export_plan.handoffs:
        manifest = build_external_secrets(handoff, store).get(cluster)
        if manifest:
            manifests.append(manifest)
    return manifests


def _build_given_secret(step: SecretStep, store: str) -> MutableObject:
    remote_keys = {key: _remote_key(value) for key, value in step.data if isinstance(value, SecretValue)}
    manifest = external_secret(step.name, str(step.namespace), store, remote_keys)
    if step.secret_type != "Opaque":  # noqa: S105 - a type
        manifest["spec"]["target"]["template"] = _build_login(step)
    elif remote_keys:
        data = {key: _template_value(key) if key in remote_keys else value for key, value in step.data}
        manifest["spec"]["target"]["template"] = {"type": step.secret_type, "data": data}
    return manifest


def _build_generated_secret(step: KeysStep, keys: Iterable[str], store: str) -> MutableObject:
    return external_secret(
        step.name, str(step.namespace), store, {key: (get_remote_key_name(step), key) for key in keys}
    )


def _build_values_secret(release: ReleaseStep, store: str) -> MutableObject:
    gaps = list_secret_gaps(release)
    remote_keys = {key_of(gap): _remote_key(gap.value) for gap in gaps if isinstance(gap.value, SecretValue)}
    manifest = external_secret(VALUES_SECRET.format(release.release), str(release.namespace), store, remote_keys)
    text = secret_part(release, lambda gap: f'{{{{ index . "{key_of(gap)}" | toJson }}}}')
    manifest["spec"]["target"]["template"] = {"data": {VALUES_KEY: text}}
    return manifest


def get_remote_key_name(step: KeysStep) -> str:
    """Return the remote key under which the secret store holds a node's keys."""
    return f"{step.namespace}-{step.name}"


def key_of(gap: MissingValue) -> str:
    """Return the Secret data key that holds a missing value."""
    return gap.dotted.replace("[", ".").replace("]", "")


def _remote_key(value: SecretValue) -> tuple[str, str]:
    """Return the remote key and property for a secret. The key is the name of its environment variable or file."""
    return (value.env or str(value.file).rsplit("/", maxsplit=1)[-1], "value")


def _template_value(key: str) -> str:
    return f'{{{{ index . "{key}" }}}}'


def _build_login(step: SecretStep) -> dict[str, object]:
    data = dict(step.data)
    server = data["server"]
    login = (
        f'{{"auths":{{"{server}":{{"username":"{_template_value("username")}","password":"{_template_value("password")}",'
        '"auth":"{{ printf "%s:%s" (index . "username") (index . "password") | b64enc }}"}}}'
    )
    return {"type": step.secret_type, "data": {".dockerconfigjson": login}}


# ---------------------------------------------------------------- manual steps


def list_commands(export_plan: ExportPlan) -> list[str]:
    """Return shell commands that create the required Secrets manually.

    The commands read values from environment variables and files, never from arguments.
    """
    commands = []
    for cluster in export_plan.clusters():
        context = export_plan.context(cluster)
        for secret in list_secrets(export_plan, cluster):
            commands.append(_build_command(context, secret))
        for passwords in list_passwords(export_plan, cluster):
            commands.append(_build_passwords_command(context, passwords))
        for release in _list_releases_with_secrets(export_plan, cluster):
            commands.append(_build_values_command(context, release))
    return commands


def _build_values_command(context: str, release: ReleaseStep) -> str:
    gaps = list_secret_gaps(release)
    variables = {gap.path: f"env.v{i}" for i, gap in enumerate(gaps)}
    fields = f'"{VALUES_KEY}": ({secret_part(release, lambda gap: variables[gap.path])} | tojson | @base64)'
    name = VALUES_SECRET.format(release.release)
    return _build_secret_command(context, release.namespace, name, [gap.value for gap in gaps], fields)


def _build_command(context: str, step: SecretStep) -> str:
    data = dict(step.data)
    if step.secret_type == "Opaque":  # noqa: S105 - a type
        fields = ", ".join(f'"{key}": (env.v{i} | @base64)' for i, key in enumerate(data))
        return _build_secret_command(context, step.namespace, step.name, list(data.values()), fields)
    user = data["username"]
    password = data["password"]
    options = f"--type={step.secret_type} --from-file=.dockerconfigjson=/dev/stdin"
    create = kubectl(step.namespace, f"create secret generic {step.name} {options}").for_context(context)
    return (
        f"user={_quote_value(user)} word={_quote_value(password)} jq -n "
        f'\'{{auths: {{"{data["server"]}": {{username: env.user, password: env.word, auth: (env.user + ":" + env.word | @base64)}}}}}}\' '
        f"| {create.render()}"
    )


def _build_passwords_command(context: str, step: PasswordsStep) -> str:
    """Return a command that generates the Secret's missing passwords, as a deployment does.

    Existing passwords are kept, so the command is safe to rerun.
    """
    if step.certificate_for is not None:
        return _build_certificate_command(context, step.namespace, step.name, step.certificate_for)
    assignments = []
    for index, password in enumerate(step.passwords):
        value = "echo p$(openssl rand -hex 16)"
        legacy_marker = password.former_if
        if legacy_marker is not None:
            marker = f"{legacy_marker.kind.lower()} {legacy_marker.name}"
            lookup = kubectl(step.namespace, f"get {marker} --ignore-not-found -o name").for_context(context).render()
            value = f'[ -n "$({lookup})" ] && echo {shell.quoted(password.former)} || {value}'
        assignments.append(f"v{index}=$({value})")
    fields = ", ".join(f'"{password.key}": (env.v{index} | @base64)' for index, password in enumerate(step.passwords))
    new_secret = f'{{apiVersion: "v1", kind: "Secret", metadata: {{name: "{step.name}"}}}}'
    # keep an existing Secret's resource version, so that the replace fails instead of overwriting a concurrent change
    program = f"(.[0] // {new_secret}) | .data = {{{fields}}} + (.data // {{}})"
    read = kubectl(step.namespace, f"get secret {step.name} --ignore-not-found -o json").for_context(context).render()
    verb = '"$([ -n "$old" ] && echo replace || echo create)"'
    write = kubectl(step.namespace, f"{verb} -f -").for_context(context).render()
    return f'old=$({read}) && printf %s "$old" | {" ".join(assignments)} jq -s {shell.quoted(program)} | {write}'


def _build_certificate_command(context: str, namespace: str | None, name: str, host: str) -> str:
    """Return a command that creates a Secret with a self-signed certificate unless it exists.

    The key never touches the disk.
    """
    extensions = f"-addext {shell.quoted(f'subjectAltName=DNS:{host}')} -addext basicConstraints=critical,CA:FALSE"
    key = "v0=$(openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256)"
    request = (
        f"openssl req -config /dev/null -x509 -key /dev/stdin -days 3650 -subj /CN=$(openssl rand -hex 8) {extensions}"
    )
    fields = '"tls.key": (env.v0 | @base64), "tls.crt": (env.v1 | @base64)'
    secret = shell.quoted(f'{{apiVersion: "v1", kind: "Secret", metadata: {{name: "{name}"}}, data: {{{fields}}}}}')
    read = kubectl(namespace, f"get secret {name}").for_context(context).render()
    write = kubectl(namespace, "create -f -").for_context(context).render()
    create = f'v0="$v0" v1="$v1" jq -n {secret} | {write}'
    return f'{read} > /dev/null 2>&1 || ({key} && v1=$(echo "$v0" | {request}) && {create})'


def _build_secret_command(context: str, namespace: str | None, name: str, values: Sequence[object], fields: str) -> str:
    """Return a command that creates a Secret from JSON on stdin.

    The values are not passed as arguments, because those are visible to all users of the machine.
    """
    exports = " ".join(f"v{i}={_quote_value(value)}" for i, value in enumerate(values))
    secret_text = f'{{apiVersion: "v1", kind: "Secret", metadata: {{name: "{name}"}}, data: {{{fields}}}}}'
    apply = kubectl(namespace, "apply -f -").for_context(context)
    return f"{exports} jq -n {shell.quoted(secret_text)} | {apply.render()}"


def _quote_value(value: object) -> str:
    if not isinstance(value, SecretValue):
        return shell.quoted(value)
    return f'"${{{value.env}:?}}"' if value.env else f'"$(cat {shell.quoted(value.file)})"'
