"""On a pseudo-terminal, screens and commands follow a light background and NO_COLOR."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest
import yaml

from bevel_tui.text.display.light_terminal import parse_colorfgbg
from bevel_tui.ui.terminal_background import parse_response
from bevel_tui.ui.textual_internals import BackgroundReported, InputReader
from tests.marks import repeated
from tests.ui.pseudo_terminal import run_in_pseudo_terminal

QUERY = "\x1b]11;?\x07"
WHITE = "\x1b]11;rgb:ffff/ffff/ffff\x1b\\"
BLACK = "\x1b]11;rgb:0000/0000/0000\x07"
BACKGROUNDS = {"light": "48;2;246;247;250", "dark": "48;2;18;21;28"}
UNREADY_POD = Path(__file__).parents[1] / "diagnosis" / "fixtures" / "pod-probe" / "must.yaml"
F1 = "\x1bOP"


def open_home_screen(folder, **environ):
    return run_in_pseudo_terminal(folder, COLORTERM="truecolor", **environ)


def list_painted_themes(terminal):
    return [name for name, sequence in BACKGROUNDS.items() if sequence in terminal.written]


def list_attributes(text):
    return {number for numbers in re.findall(r"\x1b\[([0-9;]+)m", text) for number in numbers.split(";")}


def set_theme(folder, theme):
    if theme:
        path = folder / "xdg_config_home" / "bevel-tui" / "config.yaml"
        path.parent.mkdir(parents=True)
        path.write_text(f"theme: {theme}\n")


@pytest.mark.parametrize(("setting", "theme"), [(None, "light"), repeated("dark", "dark")])
def test_colorfgbg_chooses_the_first_frames_theme_unless_one_is_set(tmp_path, setting, theme):
    set_theme(tmp_path, setting)
    with open_home_screen(tmp_path, COLORFGBG="0;15", NO_COLOR="") as terminal:
        terminal.wait("New network")
    assert list_painted_themes(terminal) == [theme]
    assert QUERY not in terminal.written


@pytest.mark.parametrize(("response", "theme"), [(WHITE, "light"), repeated(BLACK, "dark")], ids=["white", "black"])
def test_the_response_chooses_the_first_frames_theme_and_typed_keys_survive(tmp_path, response, theme):
    with open_home_screen(tmp_path) as terminal:
        terminal.text(response + F1)  # at once, so that the test does not race with the first frame
        terminal.wait("Everywhere")
    assert list_painted_themes(terminal) == [theme]


def test_the_response_is_not_displayed_and_the_terminal_is_restored(tmp_path):
    with open_home_screen(tmp_path) as terminal:
        terminal.wait_for_control(QUERY)
        terminal.text(WHITE)
        terminal.wait("New network")
        terminal.text("q")
        assert terminal.ended() == 0
        assert terminal.is_echoing()
    assert "ffff" not in terminal.written


def test_sigterm_during_the_imports_restores_the_terminal(tmp_path):
    with open_home_screen(tmp_path) as terminal:
        terminal.wait_for_control(QUERY)
        terminal.terminate()
        assert terminal.ended() != 0
        assert terminal.is_echoing()


def test_a_late_response_neither_delays_the_first_frame_nor_breaks_sigterm(tmp_path):
    with open_home_screen(tmp_path) as terminal:
        terminal.wait("New network")
        assert list_painted_themes(terminal) == ["dark"]
        terminal.text(WHITE)
        terminal.wait_for_control(BACKGROUNDS["light"])
        terminal.terminate()
        assert terminal.ended() == 130
        assert terminal.is_echoing()


def test_no_color_paints_nothing_and_shows_the_cursor_in_reverse_video(tmp_path):
    with open_home_screen(tmp_path, NO_COLOR="1") as terminal:
        terminal.wait("New network", "Import")
        reversed_text = "".join(re.findall(r"\x1b\[(?:\d;)*7m([^\x1b]*)", terminal.written))
        assert "New network" in reversed_text and "Import" not in reversed_text
        terminal.text("\x10")
        terminal.wait("Show this help")
    assert list_attributes(terminal.written) <= set("012347")
    assert QUERY not in terminal.written


@pytest.mark.parametrize(
    ("colorfgbg", "setting", "yellow"),
    [("0;15", None, "38;5;130"), repeated("15;0", "light", "33"), repeated("", "light", "38;5;130")],
)
def test_commands_use_darker_colours_on_a_light_terminal(tmp_path, colorfgbg, setting, yellow):
    set_theme(tmp_path, setting)
    (tmp_path / "pod.json").write_text(json.dumps(yaml.safe_load(UNREADY_POD.read_text())["snapshot"]))
    with run_in_pseudo_terminal(
        tmp_path, "diagnose", "--snapshot", "pod.json", COLORFGBG=colorfgbg, PAGER="cat"
    ) as terminal:
        terminal.ended()
    assert f"\x1b[{yellow}m" in terminal.written
    assert QUERY not in terminal.written


def test_help_paints_no_background_behind_code(tmp_path):
    with run_in_pseudo_terminal(tmp_path, "help", "wl-zero", PAGER="cat") as terminal:
        assert terminal.ended() == 0
    assert list_attributes(terminal.written).isdisjoint({"40", "48"})


def test_a_response_that_arrives_in_pieces_is_not_taken_for_keys():
    data = f"a{WHITE}b".encode()
    for cut in range(3, len(data)):
        reader = InputReader()
        events = [*reader.read(data[:cut]), *reader.read(b""), *reader.read(data[cut:])]
        events.remove(BackgroundReported(is_light=True))
        assert [event.key for event in events] == ["a", "b"]


def test_a_truncated_response_does_not_swallow_later_keys():
    reader = InputReader()
    reads = [b"\x1b]11;rgb:ff", *[b""] * 10, b"a"]
    assert [event.key for data in reads for event in reader.read(data)] == ["a"]


def test_other_formats_are_understood_or_ignored():
    values = {"0;default;15": True, "0;7": True, "15;0": False, "7;8": False, "0;default": None, "0;234": None}
    assert {value: parse_colorfgbg(value) for value in values} == values
    colours = {b"rgb:FD/F6/E3": True, b"rgba:0000/2b2b/3636/ffff": False, b"rgb:f/f/f": True, b"?": None}
    assert {colour: parse_response(b"\x1b]11;%b\x07" % colour) for colour in colours} == colours
