"""A new network has no password outside a Secret, no sample password, and no running container that can read Secrets.

Every shipped preset is rendered as it is, and once more with all password fields, Vault and Tessera. Placeholder charts
have no scripts, so only Bevel's charts (BEVEL_CHARTS) prove all of it.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import yaml

from bevel_tui.network.model import Network
from bevel_tui.plan.build import build
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.records.objects import TOKEN_FOLDER, KubeObject, Object, Workload
from bevel_tui.records.steps import ReleaseStep
from tests.charts.rendering import from_bevels_charts, resolved
from tests.tools import binaries

PRESETS = sorted((Path(__file__).parents[2] / "presets").glob("*.yaml"))

#: what `resolved` puts into the values for a password of the preset
PRESET_PASSWORD = "a-secret"
#: samples of Bevel's charts, passwords that follow from names, and any literal that is assigned to a password
LITERAL_PASSWORD = re.compile(
    r"""-pw\b|userpw|adminpw|p4ssWord|newdbnm|new(?:trust)?pass|nodeoperationsAdmin|\bnodeP\b|-db-password
    | (?i:password|passwd|_pass)["']?[ ]*[:=][ ]*\\?["']?(?!null\b)\w+
    | -(?:storepass|keypass|password)[ =]\w+ | \bkey=\d+""",
    re.VERBOSE,
)
#: chart -> pattern for lines with a fixed password that protects nothing, or that cannot be replaced
FIXED_PASSWORDS = {
    # Java's list of public CAs, and the stores of doorman and network map, whose program has the password. They are in a Secret
    "corda-network-service": r"-storepass changeit|KEYSTORE_PASS='changeme'",
    # Corda's defaults for the stores in memory that the registration creates and then changes, and for the public root
    "corda-node": r"-storepass changeit|(?:CONF_KEYSTOREPASSWORD|DEFAULT_KEYSTORE_PASS)=cordacadevpass|CONF_TRUSTSTOREPASSWORD=trustpass"
    # the branch for RPC with TLS, which is off
    r"|StorePassword = ssl(?:trust)?pass",
    # the store with the network's public root
    "enterprise-node": r"--network-root-truststore-password password",
    # the network manager; none of its logins has a route
    "cenm": r".",
    "cenm-networkmap": r".",
    # a key store for TLS that is only stored in Vault, beside the unencrypted key of its CA
    **dict.fromkeys(("besu-node", "quorum-node"), r"openssl pkcs12 -export .* -password pass:changeme"),
    # the script that replaces the passwords of an open CA
    "fabric-ca-server": r"\$1:\$1-pw@",
    # wallets that last as long as their container, beside a file with the same key
    "indy-node": r"wallet (?:create|open) ",
    "indy-register-identity": r"wallet open ",
}
TRACING = re.compile(r"^\s*set -\w*x|^-c?x$", re.MULTILINE)
NEEDS_TOKEN = re.compile(r"\bkubectl (?:get|create|patch|apply|delete)|vaultBevelFunc .init|/serviceaccount/token")


def read_preset(path: Path, *, with_everything: bool = False, exposure: str | None = None) -> Network:
    document = yaml.safe_load(path.read_text())
    platform, reference = document["platform"], {"env": "PASSWORD"}
    for organization in document["organizations"]:
        organization["exposure"] = exposure
    if with_everything:
        document["vault"] = {"address": "http://vault.example:8200", "token": reference}
        document["registry"] = {"server": "registry.example", "username": reference, "password": reference}
        if platform["type"] in ("besu", "quorum"):
            platform["account_password"] = reference
            if document["gateway"]["type"] != "haproxy":  # it has no routes for Tessera
                platform["transaction_manager"] = "tessera"
        elif platform["type"] == "fabric":
            for organization in document["organizations"]:
                organization["fabric"] |= {"ca_admin": reference, "cli": bool(organization["fabric"].get("peers"))}
        elif platform["type"].startswith("corda"):
            apps = {"jars": ["https://apps.example/one.jar"], "username": reference, "password": reference}
            platform |= {"password": reference, "cordapps": apps}
        if platform["type"] == "corda":
            document["organizations"][-1]["corda"]["notaries"] = 1
    return Network.model_validate(document)


def list_releases(network: Network) -> list[ReleaseStep]:
    """The first and the last release of each chart, set of patches and role. The others differ only in names."""
    groups: dict[tuple[object, ...], list[ReleaseStep]] = {}
    for step in build(network).steps:
        if isinstance(step, ReleaseStep) and step.organization is not None:
            groups.setdefault((step.chart, step.patches, step.release.partition("-")[0]), []).append(step)
    return list({step.id: step for group in groups.values() for step in (group[0], group[-1])}.values())


def list_texts(value: Any) -> Iterator[str]:
    """All texts of an object. An environment variable is ``NAME=value``."""
    if isinstance(value, dict) and {"name", "value"} <= value.keys():
        yield f"{value['name']}={value['value'] or ''}"
    elif isinstance(value, dict):
        for key, item in value.items():
            is_setting = isinstance(item, str) and key.isupper()
            yield from [f"{key}={item}"] if is_setting else list_texts(item)
    elif isinstance(value, list | tuple):
        for item in value:
            yield from list_texts(item)
    elif isinstance(value, str):
        yield value


def find_problems(step: ReleaseStep, objects: list[Object]) -> Iterator[str]:
    is_fixed = re.compile(FIXED_PASSWORDS.get(step.chart, r"^\s*#") + r"|^\s*#").search
    all_text = "\n".join(list_texts([manifest for manifest in objects if manifest["kind"] != "Secret"]))
    if re.search(r"(?i)passw", all_text) and TRACING.search(all_text):
        yield f"{step.chart}: a script prints its commands"
    for manifest in objects:
        place = f"{step.chart}: {manifest['kind']} {KubeObject(manifest).name}"
        for line in "\n".join(list_texts(manifest)).splitlines() if manifest["kind"] != "Secret" else ():
            if PRESET_PASSWORD in line or (LITERAL_PASSWORD.search(line) and not is_fixed(line)):
                yield f"{place} has a password: {line.strip()[:150]}"
        if manifest["kind"] in ("StatefulSet", "Deployment"):
            yield from (f"{place} {problem}" for problem in find_token_problems(Workload(manifest).pod_spec))


def find_token_problems(pod: Object) -> Iterator[str]:
    if pod.get("automountServiceAccountToken") is not False:
        yield "has a token in all containers"
        return
    for container in (*(pod.get("initContainers") or ()), *pod["containers"]):
        has_token = any(mount["mountPath"] == TOKEN_FOLDER for mount in container.get("volumeMounts") or ())
        if has_token and container in pod["containers"]:
            yield f"has a token in {container['name']}"
        script = "\n".join(list_texts([container.get("command"), container.get("args")]))
        if {"name": "VAULT_TYPE", "value": "kubernetes"} in (container.get("env") or ()):
            script = script.replace("vaultBevelFunc", "")  # it does nothing without Vault
        if not has_token and NEEDS_TOKEN.search(script):
            yield f"lacks a token in {container['name']}"


def render_placeholders(steps: list[ReleaseStep]) -> list[list[Object]]:
    return [list(manifests(replace(step, values=resolved(step.values)))) for step in steps]


def list_problems(steps: list[ReleaseStep], rendered: list[Any]) -> list[str]:
    return [problem for step, objects in zip(steps, rendered, strict=True) for problem in find_problems(step, objects)]


CASES = pytest.mark.parametrize(
    ("preset", "with_everything"),
    [
        pytest.param(path, flag, id=f"{path.stem}{suffix}")
        for path in PRESETS
        for flag, suffix in ((False, ""), (True, "-with-everything"))
    ],
)


@CASES
def test_placeholder_charts_show_no_password_or_token(preset: Path, with_everything: bool) -> None:
    steps = list_releases(read_preset(preset, with_everything=with_everything))
    assert list_problems(steps, render_placeholders(steps)) == []


@pytest.mark.bevel_charts
@pytest.mark.skipif("BEVEL_CHARTS" not in os.environ, reason="needs Bevel's charts")
@CASES
def test_bevels_charts_show_no_password_or_token(preset: Path, with_everything: bool, tmp_path: Path) -> None:
    steps = list_releases(read_preset(preset, with_everything=with_everything))
    assert (
        list_problems(steps, from_bevels_charts(binaries.helm(), Path(os.environ["BEVEL_CHARTS"]), steps, tmp_path))
        == []
    )


@pytest.mark.parametrize("with_everything", [False, True])
def test_open_network_shows_passwords_and_tokens(with_everything: bool) -> None:
    preset = next(path for path in PRESETS if path.stem == "corda-one-cluster")
    steps = list_releases(read_preset(preset, with_everything=with_everything, exposure="open"))
    problems = "\n".join(list_problems(steps, render_placeholders(steps)))
    assert f"MONGO_INITDB_ROOT_PASSWORD={PRESET_PASSWORD if with_everything else 'newdbnm'}" in problems
    assert "has a token in all containers" in problems
