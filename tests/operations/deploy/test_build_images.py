"""From a source folder to a pushed image, with builders that are scripts: what they get, and what their failures cause."""

from __future__ import annotations

import io
import json
import os
import tarfile
from pathlib import Path
from typing import Any

import pytest

from bevel_tui import api
from bevel_tui.network import load
from bevel_tui.network.consortium.terms import digest_terms, read_terms
from bevel_tui.network.context_option import has_edits
from bevel_tui.network.save import dump
from bevel_tui.operations.deploy import build_images
from bevel_tui.platforms.common.image_build import ImageBuild
from bevel_tui.platforms.fabric.definitions import sources
from bevel_tui.platforms.fabric.names import chaincodes
from bevel_tui.platforms.fabric.steps.chaincodes import Chaincodes
from bevel_tui.records.contracts import ContractSource
from bevel_tui.records.errors import BevelError, Code
from tests.operations.deploy.chaincode_sources import GO, PRESET, write_preset

DIGEST = f"sha256:{'ab' * 32}"
WRAPPER = "gradle/wrapper/gradle-wrapper"
COUCHDB = "META-INF/statedb/couchdb"
INDEX = '{"index": {"fields": ["size"]}, "name": "size"}'
#: keeps its calls and the context of a build, and fails at the verb in $FAILS
BUILDER = """#!/bin/sh
echo "${0##*/} $*" >> "$FOLDER/calls"
for last; do :; done
[ "$1" != build ] || /bin/cp -R "$last" "$FOLDER/context"
case "${0##*/} $1" in $FAILS) echo "the cause" >&2; exit 1 ;; esac
"""


def find_build(preset: str) -> ImageBuild:
    (build,) = sources.list_builds(build_images.read_versions(load.load(preset)))
    return build


def unpack(content: bytes) -> dict[str, bytes]:
    with tarfile.open(fileobj=io.BytesIO(content)) as archive:
        return {entry.name: archive.extractfile(entry).read() for entry in archive}


@pytest.fixture
def environment(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> dict[str, str]:
    (tmp_path / "bin").mkdir()
    for name in ("docker", "podman"):
        (tmp_path / "bin" / name).write_text(BUILDER)
        (tmp_path / "bin" / name).chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path / "bin"))
    monkeypatch.delenv(build_images.BUILDER_VARIABLE, raising=False)
    return {"PATH": os.environ["PATH"], "FOLDER": str(tmp_path), "FAILS": "nothing"}


def test_only_code_and_definition_change_the_version(tmp_path: Path) -> None:
    image = find_build(write_preset(tmp_path, GO)).image
    assert (
        find_build(
            write_preset(tmp_path / "elsewhere", {**GO, ".git/HEAD": "a", ".env": "b", "node_modules/c": "d"})
        ).image
        == image
    )
    assert find_build(write_preset(tmp_path / "code-changed", {**GO, "more.go": "package main\n"})).image != image
    with_policy = PRESET.replace("source:", "endorsement: \"OR('oneMSP.peer')\", source:")
    assert find_build(write_preset(tmp_path / "policy", GO, with_policy)).image != image


def test_a_network_from_a_program_is_also_built(tmp_path: Path) -> None:
    image = find_build(write_preset(tmp_path, GO)).image
    network: Any = api.add_contract(load.parse(PRESET), ContractSource(path=tmp_path / "code", name="assets"))
    assert [build.image for build in sources.list_builds(build_images.read_versions(network))] == [image]


def test_a_recorded_network_needs_no_folder(tmp_path: Path) -> None:
    recorded = load.parse_stored(
        dump(build_images.read_versions(load.load(write_preset(tmp_path, GO)))), source="record"
    )
    assert build_images.read_versions(recorded) == recorded
    assert sources.list_builds(recorded) == []


def test_indexes_reach_the_package_also_from_a_record(tmp_path: Path) -> None:
    indexes = {f"{COUCHDB}/indexes/size.json": INDEX, f"{COUCHDB}/collections/prices/indexes/size.json": INDEX}
    network = build_images.read_versions(load.load(write_preset(tmp_path, {**GO, **indexes})))
    recorded = load.parse_stored(dump(network), source="record")
    package, recorded_package = (
        Chaincodes(one).package(one.organizations[0], chaincodes(one)[0]) for one in (network, recorded)
    )
    assert package == recorded_package
    files = unpack(unpack(package.content)["code.tar.gz"])
    assert files.keys() == {"connection.json", *indexes}
    assert all(json.loads(files[path]) == json.loads(INDEX) for path in indexes)


@pytest.mark.parametrize(
    ("files", "words"),
    [
        ({}, "the folder does not exist"),
        ({"README.md": ""}, "go.mod"),
        ({**GO, "main.go": "package main\nfunc main() { shim.Start(x) }"}, "ChaincodeServer"),
        ({**GO, "main.go": "package assets\n"}, "main_directory"),
        ({**GO, "go.mod": "require github.com/hyperledger/fabric-contract-api-go v1.1.1\n"}, "v1.2.2"),
        (
            {**GO, "go.mod": "require a.test/b v0.0.0\nreplace (\n\ta.test/b v0.0.0 => ./../b // c\n)\n"},
            "go mod vendor",
        ),
        ({"package.json": "{}"}, "fabric-shim"),
        ({"package.json": '{"main": "cc.js", "dependencies": {"fabric-shim": "2"}}', "cc.js": ""}, "shim.server"),
        ({"package.json": '{"dependencies": {"fabric-shim": "2"}}', "cc.js": "require('fabric-contract-api')"}, "main"),
        ({"package.json": '{"dependencies": {"fabric-shim": "2", "model": "file:../model"}}'}, "npm pack"),
        ({**GO, f"{COUCHDB}/indexes/size.json": "{"}, "size.json"),
        ({**GO, f"{COUCHDB}/size.json": INDEX}, "indexes/NAME.json"),
    ],
)
def test_a_folder_without_a_server_is_refused(tmp_path: Path, files: dict[str, str], words: str) -> None:
    with pytest.raises(BevelError, match=words) as refusal:
        find_build(write_preset(tmp_path, files))
    assert refusal.value.code == Code.USAGE


def test_a_link_out_of_the_folder_is_refused(tmp_path: Path) -> None:
    preset = write_preset(tmp_path, GO)
    (tmp_path / "code" / "link").symlink_to(preset)
    with pytest.raises(BevelError, match="link"):
        find_build(preset)


@pytest.mark.parametrize(
    ("files", "command"),
    [
        (
            {"go.mod": "", "cmd/main.go": "package main\n"},
            "GOARCH=arm64 GOTOOLCHAIN=auto go build -trimpath -o /chaincode ./cmd",
        ),
        (
            {
                "package.json": '{"main": "a.js", "dependencies": {"fabric-shim": "2", "fabric-contract-api": "2"}}',
                "package-lock.json": "",
            },
            "npm ci",
        ),
        ({"pom.xml": ""}, "mvn "),
        ({"build.gradle.kts": ""}, "shadowJar"),
        ({"build.gradle": "", f"{WRAPPER}.properties": "distributionUrl=a/gradle-6.5.1-bin.zip"}, "gradle:6.5.1-jdk11"),
        (
            {
                "build.gradle": "",
                "gradlew": "",
                f"{WRAPPER}.jar": "",
                f"{WRAPPER}.properties": "distributionUrl=a/gradle-9.3-all.zip",
            },
            "sh gradlew --no-daemon",
        ),
        ({**GO, "go.mod": "require a.test/b v0.0.0\nreplace a.test/b => ../b\n", "vendor/modules.txt": ""}, "go build"),
        ({**GO, "go.mod": "replace a.test/unused => ../b\n"}, "go build"),
    ],
)
async def test_the_builder_gets_the_files_and_no_root(
    tmp_path: Path, environment: dict[str, str], files: dict[str, str], command: str
) -> None:
    build = find_build(write_preset(tmp_path, {**files, ".env": "PASSWORD=1"}))
    await build_images.build_and_push(build, "podman", "arm64", environment)
    context = tmp_path / "context"
    assert {path.relative_to(context).as_posix() for path in context.rglob("*") if path.is_file()} == {
        *files,
        "Dockerfile",
    }
    dockerfile = (context / "Dockerfile").read_text()
    assert command in dockerfile
    assert dockerfile.splitlines()[-2] == "USER 65532:65532"
    built, pushed = (tmp_path / "calls").read_text().splitlines()
    assert built.startswith("podman build --platform linux/arm64 ")
    assert "--build-arg=CC_SERVER_PORT=9999" in built.split()
    assert not Path(built.split()[-1]).exists()
    assert pushed.startswith("podman push --digestfile=") and pushed.endswith(f" {build.image}")


@pytest.mark.parametrize(
    ("builder", "script", "digest"),
    [
        ("docker", f'echo "h1: digest: {DIGEST} size: 1234"', DIGEST),
        ("podman", f'[ "$1" != push ] || printf {DIGEST} > "${{2#--digestfile=}}"', DIGEST),
        ("docker", f'echo "Copying blob {DIGEST}"', ""),
    ],
)
async def test_the_builder_says_which_digest_it_has_pushed(
    tmp_path: Path, environment: dict[str, str], builder: str, script: str, digest: str
) -> None:
    (tmp_path / "bin" / builder).write_text(f"#!/bin/sh\n{script}\n")
    build = find_build(write_preset(tmp_path, GO))
    assert await build_images.build_and_push(build, builder, "amd64", environment) == digest


def test_operators_with_their_own_registries_share_one_plan(tmp_path: Path) -> None:
    def identify(name: str, preset: str) -> str:
        return digest_terms(read_terms(load.load(write_preset(tmp_path / name, GO, preset))))

    assert identify("a", PRESET) == identify("b", PRESET.replace("registry.example.test/team", "bank.example.test/cc"))
    assert identify("a", PRESET) != identify("c", PRESET.replace("orderers: 1", "orderers: 3"))


async def test_each_step_is_reported_while_the_builder_runs(tmp_path: Path, environment: dict[str, str]) -> None:
    lines = r"#1 [internal] load\n#5 [build 2/4] COPY . .\n#5 DONE\n#5 [build 2/4] COPY . .\n[1/2] STEP 3/4: RUN go\n"
    waits_for_report = 'until [ -e "$FOLDER/seen" ]; do /bin/sleep 0.01; done'
    (tmp_path / "bin" / "docker").write_text(f"#!/bin/sh\nprintf '{lines}'\n{waits_for_report}\n")
    reports = []

    def report(text: str) -> None:
        reports.append(text)
        (tmp_path / "seen").touch()

    await build_images.build_and_push(find_build(write_preset(tmp_path, GO)), "docker", "amd64", environment, report)
    assert reports[:-1] == ["[build 2/4] COPY . .", "[1/2] STEP 3/4: RUN go"]


def test_another_folder_replaces_a_chaincode_only_by_name(tmp_path: Path) -> None:
    network = load.load(write_preset(tmp_path, GO))
    write_preset(tmp_path / "other", GO)
    folder = (tmp_path / "other" / "code").rename(tmp_path / "other" / "assets")
    with pytest.raises(BevelError) as refusal:
        api.add_contract(network, ContractSource(path=folder), tmp_path)
    assert refusal.value.code == Code.USAGE
    replaced: Any = api.add_contract(network, ContractSource(path=folder, name="assets"), tmp_path)
    assert [one.source for one in replaced.platform.chaincodes] == ["./other/assets"]


async def test_a_docker_without_daemon_is_passed_over(tmp_path: Path, environment: dict[str, str]) -> None:
    build = find_build(write_preset(tmp_path, GO))
    assert await build_images.choose_builder(build, environment) == "docker"
    assert await build_images.choose_builder(build, {**environment, "FAILS": "docker info"}) == "podman"
    with pytest.raises(BevelError) as refusal:
        await build_images.choose_builder(build, {**environment, "FAILS": "* info"})
    docker, podman, buildah = refusal.value.details
    assert (docker, podman) == ("docker: the cause", "podman: the cause")
    assert buildah.startswith("buildah:") and "PATH" in buildah


@pytest.mark.parametrize(("verb", "call_count"), [("build", 1), ("push", 2)])
async def test_a_failure_shows_the_output_of_the_builder(
    tmp_path: Path, environment: dict[str, str], verb: str, call_count: int
) -> None:
    build = find_build(write_preset(tmp_path, GO))
    with pytest.raises(BevelError) as failure:
        await build_images.build_and_push(build, "docker", "amd64", {**environment, "FAILS": f"docker {verb}"})
    assert (failure.value.code, failure.value.details) == (Code.BUILD_FAILED, ("the cause",))
    assert len((tmp_path / "calls").read_text().splitlines()) == call_count


async def test_code_that_changes_during_a_run_is_not_pushed(tmp_path: Path, environment: dict[str, str]) -> None:
    build = find_build(write_preset(tmp_path, GO))
    (tmp_path / "code" / "main.go").write_text("package main\n// later\n")
    with pytest.raises(BevelError):
        await build_images.build_and_push(build, "docker", "amd64", environment)
    assert not (tmp_path / "calls").exists()


def test_contract_deploy_keeps_the_entry_of_a_folder(tmp_path: Path) -> None:
    write_preset(tmp_path, GO)
    network = load.parse(PRESET)
    assert api.add_contract(network, ContractSource(path=tmp_path / "code"), tmp_path) == network
    added: Any = api.add_contract(
        network, ContractSource(path=tmp_path / "code", name="bonds", registry="r.test/"), tmp_path / "conf"
    )
    assert [(one.name, one.source, one.registry) for one in added.platform.chaincodes][1:] == [
        ("bonds", "../code", "r.test")
    ]


@pytest.mark.parametrize(
    "fields",
    [
        {"name": "bonds"},
        {"name": "No Name"},
        {"policy": "all"},
        {"policy": "OR('OneMSP.peer')"},
        {"channel": "other"},
        {"collections": Path("missing.json")},
    ],
)
def test_contract_deploy_refuses_wrong_options(tmp_path: Path, fields: dict[str, Any]) -> None:
    network = load.load(write_preset(tmp_path, GO))
    with pytest.raises(BevelError) as refusal:
        api.add_contract(network, ContractSource(path=tmp_path / "code", **fields))
    assert refusal.value.code == Code.USAGE


async def test_an_image_that_exits_is_refused_with_its_log(tmp_path: Path, environment: dict[str, str]) -> None:
    (tmp_path / "bin" / "docker").write_text(BUILDER + 'case $1 in wait) echo 2 ;; logs) echo "no server" ;; esac\n')
    build = find_build(write_preset(tmp_path, GO))
    with pytest.raises(BevelError, match="exits with code 2") as caught:
        await build_images.try_image(build, "docker", environment)
    assert caught.value.details == ("no server",)
    assert (tmp_path / "calls").read_text().splitlines()[-1].startswith("docker rm --force")
    await build_images.try_image(build, "docker", {**environment, "FAILS": "docker run"})


async def test_an_image_that_listens_on_another_port_is_refused(tmp_path: Path, environment: dict[str, str]) -> None:
    table = 'for port in $PORTS; do echo "   0: 00000000:$port 00000000:0000 0A 00000000:00000000"; done'
    (tmp_path / "bin" / "docker").write_text(BUILDER + f"case $1 in exec) {table} ;; esac\n")
    build = find_build(write_preset(tmp_path, GO))
    with pytest.raises(BevelError) as caught:
        await build_images.try_image(build, "docker", {**environment, "PORTS": f"{7052:04X}"})
    assert caught.value.message == "The image of chaincode assets listens on port 7052 instead of 9999."
    await build_images.try_image(build, "docker", {**environment, "PORTS": f"{7052:04X} {9999:04X}"})
    await build_images.try_image(build, "docker", {**environment, "FAILS": "docker exec"})


def test_the_recorded_version_of_a_folder_is_no_edit(tmp_path: Path) -> None:
    preset = load.load(write_preset(tmp_path, {**GO, f"{COUCHDB}/indexes/size.json": INDEX}))
    deployed = build_images.read_versions(preset)
    assert not has_edits(preset, deployed)
    assert has_edits(load.load(write_preset(tmp_path, GO, PRESET.replace("/team", "/other"))), deployed)
