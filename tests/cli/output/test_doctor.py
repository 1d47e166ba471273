import io

from bevel_tui.cli.output import doctor
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.records.survey import Answer


def test_a_machine_without_charts_is_not_called_ready():
    stream = io.StringIO()
    answers = [Answer(topic=topic, subject=topic, status="warning", summary="none") for topic in ("charts", "contexts")]
    doctor.text(TextStream(stream), answers)
    conclusion = stream.getvalue().splitlines()[-1]
    assert "ready" not in conclusion and "charts" in conclusion
