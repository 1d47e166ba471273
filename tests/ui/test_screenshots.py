"""The pictures of the documentation are what the screens show: their texts are the snapshots', which the screens' tests
hold against the screens. No screen is drawn here."""

from __future__ import annotations

import re
import xml.etree.ElementTree as ET

import pytest
from rich.segment import Segment

from tests.ui.screenshots import FOLDER, RECORDING, SHOWN, Frame, animate, read_svg_lines, render_svg, without_blanks
from tests.ui.snapshot import FOLDER as SNAPSHOTS

#: bytes; pictures are looked at over slow lines as well
LIMIT = 60_000


@pytest.mark.parametrize("name", SHOWN)
def test_a_picture_is_its_snapshot(name: str) -> None:
    path = FOLDER / f"{name}.svg"
    shown = [without_blanks(line) for line in read_svg_lines(path.read_text(encoding="utf-8"))]
    wanted = [without_blanks(line) for line in (SNAPSHOTS / f"{name}.txt").read_text(encoding="utf-8").splitlines()]
    while wanted and not wanted[-1]:
        wanted.pop()
    assert shown == wanted, "BEVEL_TUI_RECORD=1 .venv/bin/pytest tests/ui records both anew"
    assert path.stat().st_size < LIMIT


def test_every_picture_is_shown() -> None:
    assert {path.stem for path in FOLDER.glob("*.svg")} == set(SHOWN)
    for name, page in SHOWN.items():
        assert f"pictures/{name}.svg)" in (FOLDER.parent / page).read_text(encoding="utf-8")


def test_every_picture_of_another_program_is_small_and_shown() -> None:
    pages = "".join(page.read_text(encoding="utf-8") for page in FOLDER.parent.rglob("*.md"))
    for path in FOLDER.glob("*.png"):
        assert f"](pictures/{path.name})" in pages
        assert path.stat().st_size < LIMIT


def test_columns_do_not_depend_on_spaces_that_browsers_drop() -> None:
    texts = ET.fromstring(render_svg([[Segment(" a b      cd ")]], 13, "")).iterfind("{*}text")
    placed = [(text.text, text.get("x"), text.get("textLength")) for text in texts]
    assert placed == [("a b", "8.4", "25.2"), ("cd", "84", "16.8")]


def test_an_animation_stores_a_text_once_and_shows_it_during_its_frames() -> None:
    frames = [Frame([[Segment(text)]], seconds) for text, seconds in (("a", 1), ("b", 1), ("b", 1), ("a", 2))]
    groups = ET.fromstring(animate(frames, 1, "")).iterfind("*[@display]")
    timings = [(text.text, timing.get("values"), timing.get("keyTimes"), timing.get("dur")) for timing, text in groups]
    assert timings == [("a", "inline;none;inline", "0;0.2;0.6", "5s"), ("b", "none;inline;none", "0;0.2;0.6", "5s")]


def test_the_recording_is_small_and_shows_no_local_paths() -> None:
    assert RECORDING.stat().st_size < 5 * LIMIT
    assert re.findall(r"/(?:tmp|home|Users|var)/|--kubeconfig", RECORDING.read_text(encoding="utf-8")) == []


def find_first_appearance(phrase: str) -> float:
    """Return the fraction of the recording that has played when a phrase is first visible."""
    moments = []
    for timing, *texts in ET.parse(RECORDING).iterfind("*[@display]"):
        if any(phrase in (text.text or "") for text in texts):
            index = timing.attrib["values"].split(";").index("inline")
            moments.append(float(timing.attrib["keyTimes"].split(";")[index]))
    assert moments, f"The recording never shows {phrase!r}."
    return min(moments)


def test_the_recording_reaches_the_outage_and_its_repair_in_its_first_half() -> None:
    story = (
        "keeps running without any one cluster",
        "Deploying ",
        "Client is writing",
        "is not accepting",
        "The repair of",
    )
    review, deployment, traffic, outage, repair = map(find_first_appearance, story)
    assert review < deployment < traffic < outage < repair < 0.5
    assert outage <= find_first_appearance("Client cannot write") < repair
    assert deployment < 0.15


def test_nothing_is_loaded_by_a_picture() -> None:
    for path in FOLDER.rglob("*.svg"):
        tags = re.findall(r"<[^>]*>", path.read_text(encoding="utf-8"))
        assert [tag for tag in tags if "href" in tag or "url(" in tag or tag.startswith(("<style", "<script"))] == []
