"""The reachability matrix: equal results share a row, and a tick always stands for a test that passed."""

import pytest

from bevel_tui.text.display.state_labels import strip_styles
from bevel_tui.text.display.text_width import Canvas, measure
from bevel_tui.views.hosts.host_matrix import MatrixColumns, evaluate_cell, explain_cell, group_rows, join_origins
from bevel_tui.views.hosts.host_rows import HERE, HostRow
from bevel_tui.views.hosts.host_table import evaluate_origins


def make_results(clusters):
    def list_hosts():
        return [HostRow(name, f"n{n}.{name}.test", "ok", "", ("ok",) * 4) for name in clusters for n in range(5)]

    return {origin: list_hosts() for origin in (HERE, *clusters)}


def tabulate(results):
    rows = group_rows(join_origins(results))
    return [(row.label, len(row.hosts), [evaluate_cell(row, origin) for origin in results]) for row in rows]


def test_passing_hostnames_share_one_row_per_cluster():
    assert tabulate(make_results(["a", "b"])) == [("*.a.test", 5, ["ok"] * 3), ("*.b.test", 5, ["ok"] * 3)]


@pytest.mark.parametrize(("state", "shown"), [("failed", "failed"), ("skipped", "unknown"), (None, "unknown")])
def test_a_hostname_that_did_not_pass_everywhere_leaves_its_group(state, shown):
    results = make_results(["a", "b"])
    results["b"][:1] = [HostRow("a", "n0.a.test", state, "", (state,) * 4)] if state else []
    assert tabulate(results)[:2] == [("n0.a.test", 1, ["ok", "ok", shown]), ("*.a.test", 4, ["ok"] * 3)]


def test_an_origin_that_did_not_test_the_failing_cluster_is_partly_tested():
    results = make_results(["a"])
    results[HERE].append(HostRow("b", "n0.b.test", "failed", "", ("failed",) * 4))
    assert evaluate_origins(results) == {HERE: "failed", "a": "unknown"}


def test_an_origin_without_results_has_no_ticks():
    results = make_results(["a"]) | {"a": []}
    assert tabulate(results) == [("*.a.test", 5, ["ok", "unknown"])]
    [line] = explain_cell(join_origins(results)[0], "a", Canvas(76), is_detailed=True)
    assert strip_styles(line) == "? There is no result from a."


@pytest.mark.parametrize("prefix", ["c", "production-europe-"])
def test_eight_clusters_fit_a_small_terminal(prefix):
    clusters = [f"{prefix}{n}" for n in range(8)]
    results = make_results(clusters)
    rows = group_rows(join_origins(results))
    columns = MatrixColumns(rows, list(results), clusters[-1], Canvas(76), is_running=False)
    lines = [strip_styles(columns.draw_row(row, is_selected=True)) for row in rows]
    assert [line.count("✓") for line in lines] == [9] * 8
    assert len(set(lines)) == 8
    assert columns.find_origin(lines[0].index("[✓]") + 1) == clusters[-1]
    titles = columns.draw_titles()
    assert max(map(measure, titles)) <= 76
    assert all(name in " ".join(map(strip_styles, titles)) for name in clusters)
