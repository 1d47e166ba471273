"""Format check results as JUnit XML for CI servers, with one suite per cluster and one test case per check."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from xml.etree import ElementTree

from bevel_tui.records.checks import CheckResult
from bevel_tui.text.display.state_labels import clean
from bevel_tui.text.display.tally import count_outcomes
from bevel_tui.views.checks import about, ordered, read_outcome
from bevel_tui.views.findings.problems import format_problem, from_check


def to_junit(results: Sequence[CheckResult], *, network: str) -> str:
    """Return a ``<testsuites>`` document. A warning becomes a passing test case with its message in ``system-out``."""
    root = ElementTree.Element("testsuites", name=f"bevel-tui check {network}")
    for cluster in dict.fromkeys(result.cluster for result in ordered(results)):
        cluster_results = [result for result in ordered(results) if result.cluster == cluster]
        suite = ElementTree.SubElement(root, "testsuite", {"name": cluster, **_count_results(cluster_results)})
        for result in cluster_results:
            _add_case(suite, result)
    for name, value in _count_results(results).items():
        root.set(name, value)
    ElementTree.indent(root)
    return '<?xml version="1.0" encoding="UTF-8"?>\n' + ElementTree.tostring(root, encoding="unicode")


def _count_results(results: Sequence[CheckResult]) -> dict[str, str]:
    tally = count_outcomes(map(read_outcome, results))
    return {
        "tests": str(len(results)),
        "failures": str(tally.failed),
        "errors": "0",
        "skipped": str(tally.untested),
        "time": f"{sum(result.duration for result in results):.3f}",
    }


def _add_case(suite: ElementTree.Element, result: CheckResult) -> None:
    vantage = "" if result.vantage == "here" else f" (from {result.vantage})"
    case = ElementTree.SubElement(
        suite,
        "testcase",
        classname=f"{result.cluster}.{result.category}.{result.id}",
        name=clean(result.target) + vantage,
        time=f"{result.duration:.3f}",
    )
    problem = replace(from_check(result), cause=about(result), places=())
    body = "\n".join(map(clean, format_problem(problem, evidence=True).splitlines()))
    if result.status == "failed":
        ElementTree.SubElement(case, "failure", type=result.code or result.id, message=clean(about(result))).text = body
    elif read_outcome(result) == "skipped":
        ElementTree.SubElement(case, "skipped", message=clean(result.summary))
    elif result.status == "warning":
        ElementTree.SubElement(case, "system-out").text = f"warning: {body}"
