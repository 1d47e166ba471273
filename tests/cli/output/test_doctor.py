import io

from bevel_tui.cli.output import doctor
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.records.survey import Answer


def test_a_machine_without_charts_is_not_called_ready():
    stream = io.StringIO()
    answers = [Answer(topic=topic, subject=topic, status="warning", summary="none") for topic in ("charts", "contexts")]
    doctor.text(TextStream(stream), answers)
    conclusion = stream.getvalue().splitlines()[0]
    assert "ready" not in conclusion and "charts" in conclusion


def test_only_wide_output_lists_what_is_fine():
    answers = [Answer(topic="program", subject=f"library-{n}", status="ok", summary="1.0") for n in range(30)]
    answers.append(Answer(topic="helm", subject="driver", status="failed", summary="not found", remedy="Install it."))
    for wide in (False, True):
        stream = io.StringIO()
        doctor.text(TextStream(stream), answers, wide=wide)
        assert "Install it." in stream.getvalue()
        assert ("library-7" in stream.getvalue()) is wide
