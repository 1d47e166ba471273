import io

from bevel_tui.cli.output.diagnosis import print_causes
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.diagnosis.explanation.explain import explain_diagnosis
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.snapshot import Snapshot


def make(code, name, **fields):
    texts = {"cause": f"Pod {name} has a problem.", "remedy": f"Mend {code}.", "evidence": (f"log of {name}",)}
    return Finding(code=code, cluster="east", namespace="org", kind="Pod", name=name, **texts | fields)


def printed(findings, **options):
    stream = io.StringIO()
    print_causes(
        TextStream(stream), explain_diagnosis(Snapshot(0.0, ()), Diagnosis(findings=tuple(findings))), **options
    )
    return stream.getvalue()


def test_consequences_and_evidence_are_only_in_wide_output():
    chain = [make("POD-CRASH", "root")]
    for number in range(30):
        chain.append(make("POD-CONNECT", f"node-{number}", caused_by=chain[-1].id))
    short, wide = printed(chain), printed(chain, wide=True)
    assert "30 pods" in short and len(short.split()) < 40
    assert all(text in wide and text not in short for text in ("log of root", "node-29"))


def test_many_causes_of_one_code_have_one_fix():
    output = printed([*(make("POD-CRASH", f"node-{n}") for n in range(20)), make("POD-HEAP", "other")])
    assert [output.count(f"Mend {code}.") for code in ("POD-CRASH", "POD-HEAP")] == [1, 1]
    assert len(output.split()) < 130


def test_a_warning_beside_an_error_gets_one_line():
    output = printed([make("POD-CRASH", "a"), make("POD-EVICT", "b", severity="warning")])
    assert "[POD-EVICT]" in output and "Mend POD-EVICT." not in output


def test_a_long_cause_is_never_cut_into_sentences():
    cause = f"Container a is running, but reports: {'connection refused; ' * 10}(no such name)"
    assert cause in printed([make("POD-LOG", "a", cause=cause)])
