"""The settings file: what it may hold, how mistakes are told, and that flags and the environment win over it."""

from __future__ import annotations

from pathlib import Path

import pytest

from bevel_tui import settings
from bevel_tui.cli import main
from bevel_tui.cli.common.run_settings import SETTABLE, SettingsDefaults
from bevel_tui.cli.setup import WizardOptions, build_wizard
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.key_bindings import is_key
from bevel_tui.system import locations


def written(text: str | bytes) -> Path:
    path = locations.settings_file()
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(text if isinstance(text, bytes) else text.encode())
    return path


@pytest.fixture(autouse=True)
def own_home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))


def test_no_file_and_an_empty_one_set_nothing() -> None:
    assert settings.load() == settings.Settings()  # type: ignore[call-arg]
    written("# nothing\n")
    assert settings.load().model_dump(exclude_none=True) == {"keymap": {}}


def test_runs_from_screens_use_the_settings(monkeypatch):
    written("charts: /from-file\ngateway_charts: /gateways\ntimeout: 1h30m\n")
    monkeypatch.setenv("BEVEL_TUI_CHARTS", "/from-environment")
    _, setup = build_wizard(WizardOptions("chosen", speed=1.0))
    options = setup.make_options(close=True)
    assert (options.charts, options.gateway_charts, options.timeout) == ("/from-environment", "/gateways", 5400.0)
    assert (options.kubeconfig, options.close) == ("chosen", True)


@pytest.mark.parametrize("command", [[], ["setup"]])
def test_the_wizard_opens_with_a_kubeconfig_and_charts(command, monkeypatch) -> None:
    opened = []
    monkeypatch.setenv("BEVEL_TUI_CHARTS", "/from-environment")
    monkeypatch.setattr("bevel_tui.cli.common.options.has_terminal", lambda: True)
    monkeypatch.setattr("bevel_tui.cli.setup.run_wizard", lambda given: opened.append(build_wizard(given)[1]) or 0)
    with pytest.raises(SystemExit, match="0"):
        main(None, [*command, "--kubeconfig", "chosen", "--charts", "/bevel"])
    options = opened[0].make_options()
    assert (options.kubeconfig, options.charts) == ("chosen", "/bevel")
    assert opened[0].command().endswith(" --kubeconfig chosen --charts /bevel")


def test_what_is_set_is_what_commands_start_from() -> None:
    defaults = SettingsDefaults()
    written("charts: /charts\ntimeout: 1h30m\nkeymap: {quit: ctrl+x}\n")
    assert defaults.get("plan").get("charts") == "/charts"  # click hands a command its own part
    assert ("charts" in defaults, defaults["charts"], defaults.get("timeout")) == (True, "/charts", "1h30m")
    assert "kubeconfig" not in defaults


@pytest.mark.parametrize("command", ["diagnose", "bundle", "doctor"])
def test_options_override_environment_and_file(
    command: str, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """As a user sees it: which kubeconfig is missed."""
    monkeypatch.delenv("BEVEL_TUI_KUBECONFIG", raising=False)

    def missed(*flags: str) -> str:
        offline = ["--offline"] if command == "doctor" else []
        with pytest.raises(SystemExit):
            main(None, [command, *offline, *flags])
        said = "".join(capsys.readouterr())
        (found,) = {name for name in ("of-file", "of-environment", "of-flag") if f"/{name}" in said}
        return found

    written("kubeconfig: /of-file\n")
    assert missed() == "of-file"
    monkeypatch.setenv("KUBECONFIG", str(locations.settings_file()))  # a file without contexts
    assert settings.load().kubeconfig is None
    monkeypatch.delenv("KUBECONFIG")
    monkeypatch.setenv("BEVEL_TUI_KUBECONFIG", "/of-environment")
    assert missed() == "of-environment"
    assert missed("--kubeconfig", "/of-flag") == "of-flag"


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("chart: /x\n", "chart (line 1): unknown key `chart`; did you mean `charts`?"),
        ("\ntimeout: soon\n", "timeout (line 2): must be a duration such as 90s, 45m or 1h30m"),
        ("color: sometimes\n", "color (line 1): must be one of auto, always or never"),
        ("kubeconfig: 7\n", 'kubeconfig (line 1): must be a string, not the number 7; put it in quotes: "7"'),
        ("charts: /a\ncharts: /b\n", "charts"),
        ("theme: dark\nkeymap:\n  qiut: f9\n", "keymap.qiut (line 3): unknown action `qiut`; did you mean `quit`?"),
        ("keymap: {zzz: f9}\n", "keymap.zzz (line 1): unknown action `zzz`; the help screen (F1) lists the names"),
        ("keymap: {quit: 'ctrl+x,contrl+q'}\n", "keymap.quit (line 1): `contrl+q` is not a valid key"),
        (
            "keymap:\n  run.retry: f5\n  run.pause: f6, f5\n",
            "keymap.run.pause (line 3): `f5` is already bound to `run.retry` on the same screen",
        ),
        ("keymap: {help: f9, dashboard.logs: f9}\n", "keymap.dashboard.logs (line 1): `f9` is already bound to `help`"),
        ("keymap: {run.retry: ctrl+q}\n", "keymap.run.retry (line 1): `ctrl+q` is already bound to `quit`"),
        ("keymap: {file.back: f9, quit: f9}\n", "keymap.quit (line 1): `f9` is already bound to `file.back`"),
        ("- a\n", "(document) (line 1): must be a mapping"),
    ],
)
def test_mistakes_are_told_with_their_line(text: str, words: str) -> None:
    written(text)
    with pytest.raises(BevelError) as caught:
        settings.load()
    assert caught.value.code is Code.SETTINGS_INVALID
    assert any(words in line for line in caught.value.details), caught.value.details


def test_one_key_may_be_two_things_where_they_never_meet() -> None:
    keymap = {
        "run.retry": "f5",
        "clusters.again": "f5",
        "reach.again": "f5",
        "wizard.next": "f6",
        "wizard.deploy": "f6",
    }
    written("keymap:\n" + "".join(f"  {action}: {key}\n" for action, key in keymap.items()))
    assert settings.load().keymap == keymap


@pytest.mark.parametrize("text", [b"a: [", b"\xff\xfe\x00", b"a: \x07"])
def test_what_is_no_yaml(text: bytes) -> None:
    written(text)
    with pytest.raises(BevelError, match=r"config\.yaml"):
        settings.load()


def test_commands_accept_every_setting_that_is_not_for_screens() -> None:
    assert settings.Settings.model_fields.keys() - {"theme", "keymap"} == SETTABLE


@pytest.mark.parametrize("key", ["f5", "ctrl+x", "G", "+", "ctrl+shift+up", "question_mark", " space", "é"])
def test_keys(key: str) -> None:
    assert is_key(key)


@pytest.mark.parametrize("key", ["", "ctrl+", "f99", "strg+x", "up down", "question mark no"])
def test_what_is_no_key(key: str) -> None:
    assert not is_key(key)


@pytest.mark.parametrize("value", ["0m", "0", "0h0.0s"])
def test_a_timeout_of_nothing_is_told_with_its_file(value: str) -> None:
    path = written(f"charts: /charts\ntimeout: '{value}'\n")
    with pytest.raises(BevelError) as refused:
        settings.load()
    assert str(path) in refused.value.message
    assert [line.partition(":")[0] for line in refused.value.details] == ["timeout (line 2)"]
