"""Generate a Dockerfile for a chaincode folder that doesn't have one.

The images run the chaincode as a server under a non-root user. They work with any user ID and only write to /tmp. This
module does no I/O.
"""

from __future__ import annotations

import json
import posixpath
import re
from collections.abc import Collection, Mapping
from pathlib import PurePosixPath

_USER = "USER 65532:65532"
_GO = "docker.io/library/golang:1.26"
_NODE = "docker.io/library/node:22-slim"
_MAVEN = "docker.io/library/maven:3.9-eclipse-temurin-21"
_JAVA = "docker.io/library/eclipse-temurin:21-jre"
_WRAPPER = "gradle/wrapper/gradle-wrapper"
#: pairs of a minimum Gradle version and the newest Java it supports [Gradle's compatibility matrix]
_JAVA_FOR_GRADLE = (((8, 5), 21), ((7, 3), 17), ((5, 0), 11), ((0, 0), 8))
#: Go's contract API can only run as a server from version 1.2.0
_OLD_CONTRACT_API = re.compile(rb"hyperledger/fabric-contract-api-go v1\.[01]\.\d+\s*$", re.MULTILINE)
SERVER_PORT = 9999
#: the Dockerfiles in fabric-samples take the port to expose from this argument
BUILD_ARGUMENTS = (f"CC_SERVER_PORT={SERVER_PORT}",)
#: the environment variables that a server gets in its pod [fabric-external-chaincode/templates/deployment.yaml]
TRIAL_VARIABLES = (
    "CHAINCODE_ID=trial:0",
    "CORE_CHAINCODE_ID_NAME=trial:0",
    f"CHAINCODE_SERVER_ADDRESS=0.0.0.0:{SERVER_PORT}",
    "CORE_PEER_LOCALMSPID=trialMSP",
    "CHAINCODE_TLS_DISABLED=true",
)
#: the top-level files that determine how a folder is built
PROJECT_FILES = ("Dockerfile", "go.mod", "package.json", "pom.xml", "build.gradle", "build.gradle.kts")


def make_dockerfile(files: Mapping[str, bytes], main_directory: str, architecture: str, own_architecture: str) -> bytes:
    """Return the Dockerfile for a chaincode, given the contents of its files by path.

    The image is built for `architecture`, but compilers run on the build machine's `own_architecture`, because
    emulation is slow. Raise ValueError with a user-facing message if the files are not a chaincode that can run as a
    server.
    """
    compiler = f"FROM --platform=linux/{own_architecture}"
    if "Dockerfile" in files:
        return files["Dockerfile"]
    if "go.mod" in files:
        _refuse_outside_modules(files)
        lines = _build_go(compiler, _find_main_package(files, main_directory), architecture)
    elif "package.json" in files:
        lines = _build_node(files)
    elif "pom.xml" in files:
        lines = _build_java(f"{compiler} {_MAVEN}", "mvn --batch-mode --quiet -DskipTests package", "target")
    elif "build.gradle" in files or "build.gradle.kts" in files:
        image, gradle = _choose_gradle(files)
        lines = _build_java(f"{compiler} {image}", f"{gradle} --no-daemon --quiet shadowJar", "build/libs")
    else:
        raise ValueError(f"it contains none of these files: {', '.join(PROJECT_FILES)}")
    return "".join(f"{line}\n" for line in lines).encode()


def _find_main_package(files: Mapping[str, bytes], main_directory: str) -> str:
    """Return the folder that contains the main package: either the top-level folder or `main_directory`."""
    own_code = {
        PurePosixPath(path): content
        for path, content in files.items()
        if path.endswith(".go") and not path.endswith("_test.go") and not path.startswith("vendor/")
    }
    _refuse_go_without_server(files["go.mod"], own_code.values())
    main_folders = {
        path.parent for path, code in own_code.items() if re.search(rb"^package main\b", code, re.MULTILINE)
    }
    for folder in (".", main_directory):
        if PurePosixPath(folder) in main_folders:
            return folder
    raise ValueError(f"package main was not found at the top level or in {main_directory}; set main_directory")


def _refuse_go_without_server(module: bytes, own_code: Collection[bytes]) -> None:
    if any(b"ChaincodeServer" in code for code in own_code):
        return
    if any(b"shim.Start(" in code for code in own_code):
        raise ValueError("shim.Start cannot run as a server; use the contract API, or shim.ChaincodeServer")
    if _OLD_CONTRACT_API.search(module) and b"fabric-contract-api-go =>" not in module:
        raise ValueError(
            "its version of the contract API cannot run as a server; "
            "run `go get github.com/hyperledger/fabric-contract-api-go@v1.2.2 && go mod tidy` in that folder"
        )


def _refuse_outside_modules(files: Mapping[str, bytes]) -> None:
    """Raise ValueError if go.mod replaces a required module with a folder outside the build context."""
    text = re.sub(r"//.*", "", files["go.mod"].decode(errors="replace"))
    for module, folder in re.findall(r"(\S+)(?: v\S+)? +=> +\"?([./][^\s\"]*)", text):
        is_required = re.search(rf"{re.escape(module)} v\S+\s*$", text, re.MULTILINE) is not None
        if is_required and _is_outside(folder) and "vendor/modules.txt" not in files:
            raise ValueError(
                f"go.mod replaces {module} with {folder}, which is outside the chaincode folder; run `go mod vendor`"
            )


def _is_outside(path: str) -> bool:
    return posixpath.normpath(path).partition("/")[0] in ("..", "")


def _choose_gradle(files: Mapping[str, bytes]) -> tuple[str, str]:
    """Return the image and the command for a Gradle build.

    The version is taken from the Gradle wrapper, because build files and plugins only work with certain versions.
    """
    properties = files.get(f"{_WRAPPER}.properties", b"").decode(errors="replace")
    match = re.search(r"^distributionUrl.*/gradle-((\d+)\.(\d+)(?:\.\d+)?)-", properties, re.MULTILINE)
    if match is None:
        return "docker.io/library/gradle:8-jdk21", "gradle"
    java = next(java for oldest, java in _JAVA_FOR_GRADLE if (int(match[2]), int(match[3])) >= oldest)
    if "gradlew" in files and f"{_WRAPPER}.jar" in files:
        # a Windows checkout has CRLF line endings
        return f"docker.io/library/eclipse-temurin:{java}-jdk", r"sed -i 's/\r$//' gradlew && sh gradlew"
    return f"docker.io/library/gradle:{match[1]}-jdk{java}", "gradle"


def _build_go(compiler: str, main_package: str, architecture: str) -> list[str]:
    settings = f"CGO_ENABLED=0 GOOS=linux GOARCH={architecture} GOTOOLCHAIN=auto"
    return [
        f"{compiler} {_GO} AS build",
        "WORKDIR /source",
        "COPY . .",
        f"RUN {settings} go build -trimpath -o /chaincode ./{main_package}",
        "FROM scratch",
        "COPY --from=build /chaincode /chaincode",
        _USER,
        'ENTRYPOINT ["/chaincode"]',
    ]


def _build_node(files: Mapping[str, bytes]) -> list[str]:
    if b"fabric-shim" not in files["package.json"]:
        raise ValueError("package.json does not depend on fabric-shim")
    match = re.search(rb'"dependencies"\s*:\s*\{([^}]*)', files["package.json"])
    dependencies = match[1].decode(errors="replace") if match else ""
    for folder in re.findall(r'"(?:file:|link:|(?=\.\./))([^"]+)"', dependencies):
        if _is_outside(folder):
            raise ValueError(
                f"package.json depends on {folder}, which is outside the chaincode folder; add it with `npm pack`"
            )
    _refuse_code_without_contracts(files)
    is_locked = "package-lock.json" in files or "npm-shrinkwrap.json" in files
    server = 'exec node_modules/.bin/fabric-chaincode-node server --chaincode-address="$CHAINCODE_SERVER_ADDRESS" --chaincode-id="$CHAINCODE_ID"'
    return [
        f"FROM {_NODE}",
        "WORKDIR /chaincode",
        "COPY . .",
        f"RUN npm {'ci' if is_locked else 'install'} && npm run build --if-present && npm prune --omit=dev && npm cache clean --force",
        _USER,
        f"ENTRYPOINT {json.dumps(['/bin/sh', '-c', server])}",
    ]


def _refuse_code_without_contracts(files: Mapping[str, bytes]) -> None:
    """Raise ValueError if `fabric-chaincode-node server` would find no contracts via `main` in package.json."""
    own_code = [
        content
        for path, content in files.items()
        if path.endswith((".js", ".cjs", ".mjs", ".ts")) and not path.startswith("node_modules/")
    ]
    if not any(b"fabric-contract-api" in content for content in (files["package.json"], *own_code)):
        raise ValueError(
            "it does not use fabric-contract-api; switch to that API, or add a Dockerfile that starts shim.server"
        )
    if not re.search(rb'"main"\s*:', files["package.json"]):
        raise ValueError("package.json has no `main` field; set it to the file that exports the contracts")


def _build_java(compiler: str, command: str, output: str) -> list[str]:
    return [
        f"{compiler} AS build",
        "WORKDIR /source",
        "COPY . .",
        # the largest JAR is the one that includes the dependencies
        f'RUN {command} && cp "$(ls -S {output}/*.jar | head -n 1)" /chaincode.jar',
        f"FROM {_JAVA}",
        "COPY --from=build /chaincode.jar /chaincode.jar",
        _USER,
        'ENTRYPOINT ["java", "-jar", "/chaincode.jar"]',
    ]
