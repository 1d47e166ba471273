"""A failed Job is shown as the finding that explains it, live and from the journal."""

from __future__ import annotations

from bevel_tui.records.events import EVENTS, FindingRaised
from bevel_tui.records.findings import Facts, Finding
from bevel_tui.views.deployment.run_problems import list_step_problems
from bevel_tui.views.state import RunView


def make_finding(code: str, kind: str, name: str, job: str = "") -> Finding:
    finding = Finding(
        code=code, cluster="east", namespace="org", kind=kind, name=name, cause=f"{name} is broken.", remedy="Fix it."
    )
    return finding.with_facts(Facts(job=job))


def list_problems(*findings: Finding, is_brief: bool = True) -> list[tuple[str, tuple[str, ...]]]:
    lines = (FindingRaised(step="east/org/a", finding=finding).model_dump_json() for finding in findings)
    step = RunView.of(map(EVENTS.validate_json, lines)).steps["east/org/a"]
    return [(problem.code, problem.evidence) for problem in list_step_problems(step, is_brief=is_brief)]


JOB = make_finding("JOB-BACKOFF", "Job", "setup")
EXIT = make_finding("POD-INIT", "Pod", "setup-x1", "setup")
SEALED = make_finding("VLT-SEALED", "Pod", "setup-x1", "setup")


def test_a_job_is_evidence_for_the_best_finding_of_its_pods():
    assert list_problems(JOB, EXIT, SEALED) == [("VLT-SEALED", ("setup is broken.",))]
    codes = [code for code, _ in list_problems(JOB, EXIT, SEALED, is_brief=False)]
    assert codes == ["VLT-SEALED", "JOB-BACKOFF", "POD-INIT"]


def test_a_pod_whose_name_only_begins_like_the_job_explains_nothing():
    of_other_job = make_finding("VLT-SEALED", "Pod", "setup-keys-x1", "setup-keys")
    of_node = make_finding("POD-CRASH", "Pod", "setup-0")
    assert list_problems(JOB, of_other_job, of_node) == [("JOB-BACKOFF", ()), ("VLT-SEALED", ()), ("POD-CRASH", ())]
