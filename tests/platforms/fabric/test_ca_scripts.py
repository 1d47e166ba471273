"""The script that sets a CA's passwords, with the real fabric-ca-server and fabric-ca-client if they are on the PATH."""

from __future__ import annotations

import shutil
import socket
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from bevel_tui.platforms.fabric import exposure
from bevel_tui.sandbox.ledger_certificates import create_authority, make_subject

SCRIPT = Path(exposure.__file__).with_name("set_passwords.sh")


@pytest.fixture
def port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


def set_passwords(folder: Path, port: int) -> subprocess.CompletedProcess[str]:
    settings = {"CA_ADMIN": "o-admin", "CA_ADMIN_PASSWORD": "pNew", "NAMESPACE": "o-net", "PORT": port}
    settings |= dict.fromkeys(("DATABASE_FOLDER", "KEY_FOLDER", "PASSWORD_FOLDER"), folder)
    variables = [f"{name}={value}" for name, value in settings.items()]
    return subprocess.run(["env", *variables, "sh", SCRIPT], capture_output=True, text=True, check=False, timeout=200)


def run_client(folder: Path, *arguments: str) -> bool:
    command = ["fabric-ca-client", *arguments, "--home", str(folder)]
    return subprocess.run(command, capture_output=True, check=False).returncode == 0


@contextmanager
def run_open_ca(folder: Path, port: int) -> Iterator[None]:
    options = {"ca.certfile": "server.crt", "ca.keyfile": "server.key", "db.datasource": "fabric-ca-server.db"}
    command = ["env", "FABRIC_CA_SERVER_OPERATIONS_LISTENADDRESS=127.0.0.1:0", "fabric-ca-server", "start"]
    command += ["-b", "o-admin:o-adminpw", "--address", "127.0.0.1", "--port", str(port), "--home", str(folder)]
    command += [f"--{name}={folder / file}" for name, file in options.items()]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as server:
        try:
            while not run_client(folder / "info", "getcainfo", "-u", f"http://127.0.0.1:{port}"):
                assert server.poll() is None
                time.sleep(0.1)
            yield
        finally:
            server.terminate()


def test_new_ca_starts_no_second_server(tmp_path: Path, port: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", "/usr/bin:/bin")
    (tmp_path / "node.peer0").write_text("pPeer")
    assert set_passwords(tmp_path, port).returncode == 0
    (tmp_path / "fabric-ca-server.db").write_text("the server has created it")
    assert set_passwords(tmp_path, port).returncode == 0
    (tmp_path / "node.peer0").write_text("pOther")  # now it needs the server, which is not installed
    assert set_passwords(tmp_path, port).returncode == 1


@pytest.mark.skipif(not shutil.which("fabric-ca-server"), reason="fabric-ca-server is not on the PATH")
def test_only_guessable_and_listed_passwords_change(tmp_path: Path, port: int) -> None:
    def can_enrol(login: str, home: str = "trial") -> bool:
        return run_client(tmp_path / home, "enroll", "-u", f"http://{login}@127.0.0.1:{port}")

    for name, content in zip(
        ("server.crt", "server.key"), create_authority(make_subject("", "ca"), ["ca"]), strict=True
    ):
        (tmp_path / name).write_bytes(content)
    guessable = [f"{name}:{name}-pw" for name in ("Admin@o-net", "peer0.o-net", "peer9.o-net")]
    with run_open_ca(tmp_path, port):
        assert can_enrol("o-admin:o-adminpw", "admin")
        for name, _, password in (login.partition(":") for login in (*guessable, "app@o-net:own")):
            assert run_client(tmp_path / "admin", "register", "--id.name", name, "--id.secret", password)
    (tmp_path / "user.Admin").write_text("pAdmin")
    (tmp_path / "node.peer0").write_text("pPeer")
    result = set_passwords(tmp_path, port)
    assert result.returncode == 0 and "pNew" not in result.stdout + result.stderr
    valid = ["o-admin:pNew", "Admin@o-net:pAdmin", "peer0.o-net:pPeer", "app@o-net:own"]
    with run_open_ca(tmp_path, port):
        assert [login for login in ("o-admin:o-adminpw", *guessable, *valid) if can_enrol(login)] == valid
