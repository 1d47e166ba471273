"""What kubectl makes of a kubeconfig is what we make of it: the same files are taken, and the same ones refused."""

from __future__ import annotations

import base64
import os
import subprocess
from pathlib import Path

import pytest
import trustme
import yaml

from bevel_tui.clusters.kube.contexts import read
from bevel_tui.clusters.kube.credentials import load_credentials
from bevel_tui.records.errors import BevelError, Code
from tests.tools import binaries

SERVER = "server: https://127.0.0.1:1"
EXEC = "exec: {apiVersion: client.authentication.k8s.io/v1, command: /bin/cat, interactiveMode: Never"


def text(cluster: str = SERVER, user: str = "token: t", head: str = "apiVersion: v1\nkind: Config\n") -> str:
    return (
        f"{head}clusters: [{{name: c, cluster: {{{cluster}}}}}]\nusers: [{{name: u, user: {{{user}}}}}]\n"
        "contexts: [{name: x, context: {cluster: c, user: u}}]\n"
    )


TAKEN = {
    "plain": text(),
    "yes and no are truth values": text(f"{SERVER}, insecure-skip-tls-verify: no"),
    "unknown keys": text(user="token: t, colour: red"),
    "a second document": f"{text()}---\nrest: [",
    "a final mark": f"{text()}---\n",
    "no apiVersion": text(head=""),
    "an address without a scheme": text("server: '127.0.0.1:1'"),
    "a path behind the server": text("server: 'https://127.0.0.1:1/k8s/clusters/c-1/'"),
    "a date as a name": text().replace("name: u", "name: 2026-01-02").replace("user: u", "user: 2026-01-02"),
    "merge keys": f"x: &s {{{SERVER}}}\n{text('<<: *s')}",
    "a token beside a lost token file": text(user="token: t, tokenFile: /nowhere"),
}
REFUSED = {
    "truth value as text": (text(f'{SERVER}, insecure-skip-tls-verify: "false"'), "is not a boolean"),
    "truth value as number": (text(f"{SERVER}, insecure-skip-tls-verify: 0"), "is not a boolean"),
    "token as number": (text(user="token: 123"), "token of users entry 'u' is not a string"),
    "name twice": (text().replace("users: [", "users: [{name: u, user: {}}, "), "two entries named 'u' in users"),
    "another kind": (text(head="apiVersion: v1\nkind: Pod\n"), "its kind is Pod [(]v1[)]"),
    "tab": (text().replace("clusters:", "\tclusters:"), "line 3, column 1.*indented with a tab"),
    "password and token": (text(user="token: t, username: a, password: b"), "only one is allowed"),
    "old exec version": (text(user=EXEC.replace("/v1,", "/v1alpha1,") + "}"), "v1alpha1, which kubectl and Helm"),
    "exec without a mode": (
        text(user=EXEC.replace(", interactiveMode: Never", "}")),
        "does not specify interactiveMode",
    ),
    "exec with an odd mode": (text(user=EXEC.replace("Never", "never") + "}"), "invalid interactiveMode, 'never'"),
    "exec without a command": (text(user=EXEC.replace("command: /bin/cat, ", "") + "}"), "does not specify command"),
    "exec arguments as text": (text(user=EXEC + ", args: x}"), "exec.args of users entry 'u' is not a list"),
    "login removed, Google": (text(user="auth-provider: {name: gcp}"), "auth-provider gcp, which"),
    "login removed, Azure": (text(user="auth-provider: {name: azure}"), "auth-provider azure, which"),
    "unknown login": (text(user="auth-provider: {name: own}"), "auth-provider 'own', which"),
    "OpenID without an issuer": (text(user="auth-provider: {name: oidc}"), "without idp-issuer-url"),
    "two logins": (text(user=EXEC + "}, auth-provider: {name: oidc}"), "both an exec plugin and an auth-provider"),
    "proxy of another kind": (text(f"{SERVER}, proxy-url: 'ftp://127.0.0.1:1'"), "proxy-url that does not start"),
    "lost authority": (text(f"{SERVER}, certificate-authority: /nowhere"), "certificate-authority /nowhere, which"),
    "authority that is none": (text(f"{SERVER}, certificate-authority-data: eHg="), "no PEM certificate"),
    "authority with spaces": (text(f"{SERVER}, certificate-authority-data: eH g="), "not valid base64"),
    "values that kubectl hid": (text(f"{SERVER}, certificate-authority-data: DATA+OMITTED"), "hides secrets"),
    "authority that is not verified": (
        text(f"{SERVER}, insecure-skip-tls-verify: true, certificate-authority-data: eHg="),
        "only one is allowed",
    ),
    "certificate without key": (text(user="client-certificate-data: eHg="), "client certificate without its key"),
    "lost token file": (text(user="tokenFile: /nowhere"), "tokenFile /nowhere, which cannot be read"),
    "groups of nobody": (text(user="token: t, as-groups: [a]"), "does not specify a user"),
    "line end in a token": (text(user='token: "t\\n"'), "an invalid character"),
}


def kubectl_takes(path: Path) -> bool:
    """Whether kubectl gets as far as to call the server, which nobody is."""
    try:
        kubectl = binaries.kubectl()
    except binaries.BinaryMissingError as missing:
        pytest.skip(str(missing))
    words = [kubectl, "--kubeconfig", path, "--context", "x", "get", "--raw", "/version"]
    environ = {"HOME": str(path.parent), "PATH": os.environ["PATH"]}
    done = subprocess.run(words, capture_output=True, text=True, stdin=subprocess.DEVNULL, env=environ, check=False)
    return "connection to the server 127.0.0.1:1 was refused" in done.stderr


@pytest.mark.parametrize("content", TAKEN.values(), ids=TAKEN)
async def test_what_kubectl_takes_is_taken(tmp_path: Path, content: str) -> None:
    path = tmp_path / "config"
    path.write_text(content)
    assert (await load_credentials(read(str(path)), "x")).server.startswith(
        ("http://127.0.0.1:1", "https://127.0.0.1:1")
    )
    assert kubectl_takes(path)


@pytest.mark.parametrize(("content", "words"), REFUSED.values(), ids=REFUSED)
async def test_what_kubectl_refuses_is_refused(tmp_path: Path, content: str, words: str) -> None:
    path = tmp_path / "config"
    path.write_text(content)
    with pytest.raises(BevelError, match=words) as caught:
        await load_credentials(read(str(path)), "x")
    assert caught.value.code is Code.KUBECONFIG
    assert not kubectl_takes(path)


async def test_a_certificate_of_another_key_is_refused(tmp_path: Path) -> None:
    authority = trustme.CA()
    first, second = authority.issue_cert("a.example"), authority.issue_cert("b.example")
    certificate = base64.b64encode(first.cert_chain_pems[0].bytes()).decode()
    key = base64.b64encode(second.private_key_pem.bytes()).decode()
    path = tmp_path / "config"
    path.write_text(text(user=f"client-certificate-data: {certificate}, client-key-data: {key}"))
    with pytest.raises(BevelError, match="does not match its key"):
        await load_credentials(read(str(path)), "x")


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
async def test_encodings_that_powershell_writes(tmp_path: Path, encoding: str) -> None:
    path = tmp_path / "config"
    path.write_bytes(text().encode(encoding))
    assert (await load_credentials(read(str(path)), "x")).entry.user["token"] == "t"
    assert kubectl_takes(path)


def test_merging_agrees_with_kubectl(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Names stand in several files; each file has relative paths, and one is missing."""
    listed = []
    for number, names in enumerate((("a", "shared"), ("b", "shared"), ("c", "a"))):
        folder = tmp_path / str(number)
        folder.mkdir()
        (folder / "config").write_text(
            yaml.safe_dump(
                {
                    "apiVersion": "v1",
                    "kind": "Config",
                    "current-context": names[0],
                    "clusters": [
                        {"name": n, "cluster": {"server": f"https://{number}", "certificate-authority": f"ca-{number}"}}
                        for n in names
                    ],
                    "users": [{"name": n, "user": {"tokenFile": f"token-{n}"}} for n in names],
                    "contexts": [{"name": n, "context": {"cluster": names[1], "user": n}} for n in names],
                }
            )
        )
        listed += [str(folder / "config"), str(folder / "missing")]
    monkeypatch.setenv("KUBECONFIG", os.pathsep.join(listed))
    merged = read()
    try:
        kubectl = binaries.kubectl()
    except binaries.BinaryMissingError as missing:
        pytest.skip(str(missing))
    said = subprocess.run([kubectl, "config", "view", "--raw"], capture_output=True, text=True, check=True).stdout
    theirs = yaml.safe_load(said)
    for section in ("clusters", "users", "contexts"):
        ours = {name: dict(body) for (place, name), body in merged.entries.items() if place == section}
        for body in ours.values():  # kubectl shows paths as they were written
            for key in {"certificate-authority", "tokenFile"} & body.keys():
                assert Path(body[key]).is_absolute()
                body[key] = Path(body[key]).name
        assert ours == {entry["name"]: entry[section.removesuffix("s")] for entry in theirs[section]}
    assert merged.current == theirs["current-context"]


def test_a_context_that_merging_hides_is_known(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Two machines of k3s call everything `default`; a renamed context still leads to the first file's cluster."""
    one, two, three = (tmp_path / name for name in ("one", "two", "three"))
    one.write_text(text())
    two.write_text(text("server: https://127.0.0.1:2"))
    three.write_text(text("server: https://127.0.0.1:3").replace("name: x", "name: renamed"))
    monkeypatch.setenv("KUBECONFIG", os.pathsep.join(map(str, (one, two, three, one))))
    found = [(hidden.name, hidden.file, hidden.section, hidden.winner) for hidden in read().hidden]
    assert found == [("x", two, "clusters", one), ("renamed", three, "clusters", one)]
