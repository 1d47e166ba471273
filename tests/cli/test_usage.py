"""Bad input: one clear message, the documented exit code, no traceback, nothing written."""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from bevel_tui import cli

Run = Callable[..., subprocess.CompletedProcess[str]]

PRESET = """\
apiVersion: bevel-tui/v1
kind: Network
name: demo
platform: {type: besu}
gateway: {type: none}
clusters:
  - {name: east, context: nowhere, provider: kind}
organizations:
  - {name: supplychain, cluster: east, besu: {validators: 4, members: 1}}
"""


def preset(folder: Path, text: str = PRESET) -> str:
    path = folder / "preset.yaml"
    path.write_text(text)
    return str(path)


def refused(result: subprocess.CompletedProcess[str], code: int, *words: str) -> None:
    assert result.returncode == code, result.stderr
    assert "Traceback" not in result.stderr
    assert result.stdout == ""
    for word in words:
        assert word in result.stderr


@pytest.fixture
def in_process(capsys: pytest.CaptureFixture[str]) -> Run:
    """Like `bevel`, but without a process, for tests that try many variants of one mistake."""

    def run(*arguments: str) -> subprocess.CompletedProcess[str]:
        with pytest.raises(SystemExit) as end:
            cli.main("bevel-tui", list(arguments))
        return subprocess.CompletedProcess(arguments, int(end.value.code or 0), *capsys.readouterr())

    return run


COMMANDS = (["--yes"], ["plan"], ["destroy", "--yes"])


@pytest.mark.parametrize(
    ("text", "words", "commands"),
    [
        (None, ["preset-missing"], COMMANDS),
        ("a: [1,\nb", ["preset-syntax", "line 3"], COMMANDS[:1]),
        (
            PRESET.replace("validators", "validatorz"),
            ["preset-invalid", "line 9", "validatorz", "validators"],
            COMMANDS,
        ),
        (PRESET.replace("validators: 4", "validators: many"), ["preset-invalid", "line 9"], COMMANDS[1:2]),
        (PRESET.replace("type: none", "type: istio"), ["preset-invalid", "line 5"], COMMANDS[2:]),
        (PRESET.replace("cluster: east, besu", "cluster: west, besu"), ["preset-invalid", "west"], COMMANDS[:1]),
        (
            PRESET.replace("besu}", "fabric}").replace(
                "besu: {validators: 4, members: 1}", "fabric: {orderers: 1, peers: 1}"
            )
            + "pods: {roles: {peer: {env: {CORE_PEER_ID: a}}}}",
            ["preset-invalid", "CORE_PEER_ID"],
            [["--yes", "-o", "jsonl"], ["plan", "--diff"]],
        ),
        ("\x00\xff", ["preset-"], COMMANDS[1:2]),
    ],
)
def test_presets_that_are_wrong_exit_2(
    in_process: Run, tmp_path: Path, text: str | None, words: list[str], commands: list[list[str]]
) -> None:
    path = str(tmp_path / "absent.yaml") if text is None else preset(tmp_path, text)
    for command in commands:
        refused(in_process(*command, "--preset", path), 2, *words)


def test_versions_that_cannot_start_are_refused_for_new_networks_only(bevel: Run, tmp_path: Path) -> None:
    path = preset(tmp_path, PRESET.replace("type: besu", "type: besu, consensus: clique, version: 26.8.0"))
    refused(bevel("plan", "--preset", path), 2, "preset-invalid", "from 23.10.0 to 26.2.0")
    stated = Path(path).read_text().replace("type: besu", "type: besu, chain_id: 1337")
    Path(path).write_text(f"{stated}defaults: 2024\naccess: public\n")
    assert bevel("export", "--preset", path, "--format", "network-yaml").returncode == 0


def test_the_command_line_that_is_wrong_exits_2(in_process: Run, tmp_path: Path) -> None:
    path = preset(tmp_path)
    refused(in_process("--no-such-option"), 2)
    refused(in_process("--preset", path, "--timeout", "soon"), 2, "duration")
    refused(in_process("--preset", path, "plan"), 2, "must come after the command")
    refused(in_process("plan"), 2, "deploy FILE --sandbox")
    refused(in_process("--yes"), 2, "--preset")
    refused(in_process("--preset", path, "--yes", "--charts", str(tmp_path / "absent")), 2, "chart-missing", "absent")
    refused(in_process("--preset", path, "--yes", "--gateway-charts", "ftp://there"), 2, "not a chart source")
    refused(in_process("sandbox", "up", "--clusters", "2", "--preset", path), 2, "cannot be used together")


def test_without_a_terminal_nothing_is_asked_and_nothing_done(bevel: Run, tmp_path: Path) -> None:
    refused(bevel("--preset", preset(tmp_path)), 2, "confirmation-needed", "--yes", "--sandbox")
    refused(bevel("destroy", "--preset", preset(tmp_path)), 2, "confirmation-needed")


def kubeconfig(path: Path, server: str = "https://127.0.0.1:1", context: str = "nowhere") -> str:
    path.write_text(
        json.dumps(
            {
                "clusters": [{"name": "c", "cluster": {"server": server}}],
                "users": [{"name": "u", "user": {"token": "t"}}],
                "contexts": [{"name": context, "context": {"cluster": "c", "user": "u"}}],
            }
        )
    )
    return str(path)


def test_clusters_that_cannot_be_used_exit_3(in_process: Run, tmp_path: Path) -> None:
    path = preset(tmp_path)
    other = kubeconfig(tmp_path / "other", context="elsewhere")
    dead = kubeconfig(tmp_path / "dead")
    (tmp_path / "broken").write_text("a: [")
    for command in (["--preset", path, "--yes"], ["destroy", "--preset", path, "--yes"]):
        for config, words in (
            (other, ["elsewhere"]),
            (dead, ["cannot be reached"]),
            (str(tmp_path / "broken"), ["not valid YAML"]),
            (str(tmp_path / "absent"), ["does not exist"]),
        ):
            result = in_process(*command, "--kubeconfig", config)
            assert result.returncode == 3, result.stderr
            assert "Traceback" not in result.stderr
            assert all(word in result.stderr + result.stdout for word in words), result.stderr + result.stdout
    refused(in_process("check", "--preset", path, "--kubeconfig", dead), 3, "cluster-unreachable", "cannot be reached")
    refused(in_process("check", "--preset", path, "--kubeconfig", other), 3, "context-unknown", "\n  - known contexts")
    refused(in_process("plan", "--diff", "--preset", path, "--kubeconfig", dead), 3, "cannot be reached")


def test_shared_failure_is_printed_once(bevel: Run, tmp_path: Path) -> None:
    absent = str(tmp_path / "absent")
    said = bevel("--preset", "besu-two-clusters", "--yes", "--kubeconfig", absent).stdout
    assert said.count(f"The kubeconfig {absent} does not exist.") == 1
    assert "Network besu-two-clusters (besu) could not be deployed. Nothing was changed." in said
    assert "[kubeconfig-unreadable]" in said
    assert f"bevel-tui doctor --kubeconfig {absent}" in said


def test_plan_is_offline_and_the_same_twice(bevel: Run, tmp_path: Path) -> None:
    path = preset(tmp_path)
    first = bevel("plan", "--preset", path, "-o", "json", KUBECONFIG=str(tmp_path / "absent"))
    again = bevel("plan", "--preset", path, "-o", "json")  # tests/plan/test_offline.py varies the hash seed
    assert first.returncode == 0, first.stderr
    assert first.stdout == again.stdout
    plan = json.loads(first.stdout)
    step = next(s for s in plan["steps"] if s["kind"] == "release")
    assert {"id", "kind", "cluster", "namespace", "release", "chart", "values", "needs", "produces", "expects"} <= set(
        step
    )
    assert plan["critical_path"]
    assert all(s["chart"] is None for s in plan["steps"] if s["kind"] != "release")


def test_schema_is_printed(bevel: Run) -> None:
    assert json.loads(bevel("schema").stdout)["title"]


def test_version_is_printed(bevel: Run) -> None:
    assert bevel("--version").stdout.startswith("bevel-tui ")


def test_help_does_not_load_the_settings_file(bevel: Run, tmp_path: Path) -> None:
    (tmp_path / "config" / "bevel-tui").mkdir(parents=True)
    (tmp_path / "config" / "bevel-tui" / "config.yaml").write_text("timeout: 3m\n")
    imports = bevel("--help", XDG_CONFIG_HOME=str(tmp_path / "config"), PYTHONPROFILEIMPORTTIME="1").stderr
    assert "click" in imports
    assert "pydantic" not in imports


def test_a_closed_pipe_is_no_error(bevel: Run, tmp_path: Path) -> None:
    command = f"'{sys.executable}' -m bevel_tui plan --preset '{preset(tmp_path)}' -o json | head -c 10"
    result = subprocess.run(["bash", "-o", "pipefail", "-c", command], capture_output=True, text=True, check=False)
    assert "Traceback" not in result.stderr
    assert "Exception ignored" not in result.stderr


def test_invalid_settings_stop_only_commands_that_need_them(bevel: Run, tmp_path: Path) -> None:
    (tmp_path / "config" / "bevel-tui").mkdir(parents=True)
    (tmp_path / "config" / "bevel-tui" / "config.yaml").write_text("timeot: 3m\n")
    home = {"XDG_CONFIG_HOME": str(tmp_path / "config")}
    for command in (["paths"], ["presets"], ["--help"], ["schema"], ["plan", "--help"]):
        assert bevel(*command, **home).returncode == 0
    for command in (["plan", "--preset", preset(tmp_path)], ["--preset", preset(tmp_path), "--yes"]):
        refused(bevel(*command, **home), 2, "settings-invalid", "did you mean `timeout`")
    doctor = bevel("doctor", "--offline", **home)
    assert doctor.returncode == 1
    assert "`timeout`" in doctor.stdout


def test_options_override_environment_and_settings(bevel: Run, tmp_path: Path) -> None:
    (tmp_path / "config" / "bevel-tui").mkdir(parents=True)
    (tmp_path / "config" / "bevel-tui" / "config.yaml").write_text("kubeconfig: /from/settings\n")
    home = {"XDG_CONFIG_HOME": str(tmp_path / "config")}
    command = ("plan", "--diff", "--preset", "besu-two-clusters")
    assert "/from/settings" in bevel(*command, **home).stderr
    assert "/from/environment" in bevel(*command, **home, BEVEL_TUI_KUBECONFIG="/from/environment").stderr
    flag = bevel(*command, "--kubeconfig", "/from/flag", **home, BEVEL_TUI_KUBECONFIG="/from/environment")
    assert "/from/flag" in flag.stderr
    assert str(tmp_path) in bevel("paths", **home).stdout


def test_a_shipped_preset_over_contexts_of_ones_own(bevel: Run) -> None:
    told = bevel("plan", "--diff", "--preset", "besu-two-clusters", "--context", "east=mine", "--context", "west=yours")
    assert told.returncode == 3
    assert "'mine'" in told.stderr
    assert "'yours'" in told.stderr
    refused(bevel("plan", "--preset", "besu-two-clusters", "--context", "mine"), 2, "CLUSTER=CONTEXT", "east, west")
    refused(bevel("--context", "east=mine", "plan", "--preset", "besu-two-clusters"), 2, "--context must come after")


def test_a_program_off_the_path_says_how_to_find_it(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    from bevel_tui.cli.common.run_output import suggest_path_export

    program = tmp_path / "my programs" / "bevel-tui"
    program.parent.mkdir()
    program.write_text("#!/bin/sh\necho found\n")
    program.chmod(0o755)
    monkeypatch.setattr(sys, "argv", [str(program)])
    monkeypatch.setenv("PATH", "/usr/bin:/bin")
    (step,) = suggest_path_export()
    said = subprocess.run(["sh", "-c", f"{step.command}; bevel-tui"], capture_output=True, text=True, check=True)
    assert said.stdout == "found\n"
    monkeypatch.setenv("PATH", str(program.parent))
    assert suggest_path_export() == ()
