"""The Dockerfile for a chaincode folder that has none. Pure.

Each image starts the chaincode as a server, as a user other than root. It needs no particular user, and writes only to /tmp.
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
#: the newest Java for each version of Gradle and later ones [Gradle's compatibility matrix]
_JAVA_FOR_GRADLE = (((8, 5), 21), ((7, 3), 17), ((5, 0), 11), ((0, 0), 8))
#: the contract API for Go can run as a server since 1.2.0
_OLD_CONTRACT_API = re.compile(rb"hyperledger/fabric-contract-api-go v1\.[01]\.\d+\s*$", re.MULTILINE)
#: Dockerfiles of fabric-samples expose the port from this argument
BUILD_ARGUMENTS = ("CC_SERVER_PORT=9999",)
#: what a server gets in its pod [fabric-external-chaincode/templates/deployment.yaml]
TRIAL_VARIABLES = (
    "CHAINCODE_ID=trial:0",
    "CORE_CHAINCODE_ID_NAME=trial:0",
    "CHAINCODE_SERVER_ADDRESS=0.0.0.0:9999",
    "CORE_PEER_LOCALMSPID=trialMSP",
    "CHAINCODE_TLS_DISABLED=true",
)
#: the files at the top of a folder that tell how to build it
PROJECT_FILES = ("Dockerfile", "go.mod", "package.json", "pom.xml", "build.gradle", "build.gradle.kts")


def make_dockerfile(files: Mapping[str, bytes], main_directory: str, architecture: str, own_architecture: str) -> bytes:
    """The Dockerfile for these files, by their paths. Compilers run with `own_architecture`, because emulation is slow.

    Raises ValueError with a sentence for users if the files are no chaincode that can run as a server.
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
        raise ValueError(f"it has none of {', '.join(PROJECT_FILES)}")
    return "".join(f"{line}\n" for line in lines).encode()


def _find_main_package(files: Mapping[str, bytes], main_directory: str) -> str:
    """The top folder if it has the main package, or else `main_directory`."""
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
    raise ValueError(f"package main is neither at its top nor in {main_directory}; set main_directory")


def _refuse_go_without_server(module: bytes, own_code: Collection[bytes]) -> None:
    if any(b"ChaincodeServer" in code for code in own_code):
        return
    if any(b"shim.Start(" in code for code in own_code):
        raise ValueError("shim.Start cannot run as a server; use the contract API, or shim.ChaincodeServer")
    if _OLD_CONTRACT_API.search(module) and b"fabric-contract-api-go =>" not in module:
        raise ValueError(
            "its version of the contract API cannot run as a server; "
            "run `go get github.com/hyperledger/fabric-contract-api-go@v1.2.2 && go mod tidy` there"
        )


def _refuse_outside_modules(files: Mapping[str, bytes]) -> None:
    """Raises ValueError if go.mod replaces a required module by a folder that the builder does not get."""
    text = re.sub(r"//.*", "", files["go.mod"].decode(errors="replace"))
    for module, folder in re.findall(r"(\S+)(?: v\S+)? +=> +\"?([./][^\s\"]*)", text):
        is_required = re.search(rf"{re.escape(module)} v\S+\s*$", text, re.MULTILINE) is not None
        if is_required and _is_outside(folder) and "vendor/modules.txt" not in files:
            raise ValueError(f"go.mod takes {module} from {folder}, outside the folder; run `go mod vendor` there")


def _is_outside(path: str) -> bool:
    return posixpath.normpath(path).partition("/")[0] in ("..", "")


def _choose_gradle(files: Mapping[str, bytes]) -> tuple[str, str]:
    """The image and the command. Build files and plugins work only with some versions, so the wrapper decides."""
    properties = files.get(f"{_WRAPPER}.properties", b"").decode(errors="replace")
    match = re.search(r"^distributionUrl.*/gradle-((\d+)\.(\d+)(?:\.\d+)?)-", properties, re.MULTILINE)
    if match is None:
        return "docker.io/library/gradle:8-jdk21", "gradle"
    java = next(java for oldest, java in _JAVA_FOR_GRADLE if (int(match[2]), int(match[3])) >= oldest)
    if "gradlew" in files and f"{_WRAPPER}.jar" in files:
        # a checkout on Windows has other line ends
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
    needed = re.search(rb'"dependencies"\s*:\s*\{([^}]*)', files["package.json"])
    for folder in re.findall(
        r'"(?:file:|link:|(?=\.\./))([^"]+)"', needed[1].decode(errors="replace") if needed else ""
    ):
        if _is_outside(folder):
            raise ValueError(f"package.json depends on {folder}, outside the folder; add it with `npm pack`")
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
    """Raises ValueError unless `fabric-chaincode-node server` finds contracts. It loads them from the entry `main`."""
    own_code = [
        content
        for path, content in files.items()
        if path.endswith((".js", ".cjs", ".mjs", ".ts")) and not path.startswith("node_modules/")
    ]
    if not any(b"fabric-contract-api" in content for content in (files["package.json"], *own_code)):
        raise ValueError("it does not use fabric-contract-api; use that, or add a Dockerfile that starts shim.server")
    if not re.search(rb'"main"\s*:', files["package.json"]):
        raise ValueError("package.json has no entry `main`; set it to the file that exports the contracts")


def _build_java(compiler: str, command: str, output: str) -> list[str]:
    return [
        f"{compiler} AS build",
        "WORKDIR /source",
        "COPY . .",
        # the archive with the dependencies is the largest one
        f'RUN {command} && cp "$(ls -S {output}/*.jar | head -n 1)" /chaincode.jar',
        f"FROM {_JAVA}",
        "COPY --from=build /chaincode.jar /chaincode.jar",
        _USER,
        'ENTRYPOINT ["java", "-jar", "/chaincode.jar"]',
    ]
