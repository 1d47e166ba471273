"""Numbers on their way through Helm, with Helm itself as the judge."""

from __future__ import annotations

import json
import subprocess

import pytest
import yaml

from bevel_tui.clusters.helm.large_numbers import quote_large_numbers
from bevel_tui.platforms.common.numbers import format_value, stringify_large_numbers
from tests.tools import binaries

NUMBERS = (0, 7, -3, 0.5, 99999.5, 999999, 1000000, 1234567.5, 12500000, -2147483647, 2**60, 0.0001, 0.00001, 10**21)


@pytest.fixture(scope="module")
def rendered(tmp_path_factory: pytest.TempPathFactory) -> dict[str, str]:
    """What ``{{ .Values.x }}`` gives for each number, as it is (`n`) and as text of its digits (`d`)."""
    folder = tmp_path_factory.mktemp("chart")
    values = {f"n{i}": number for i, number in enumerate(NUMBERS)}
    values |= {f"d{i}": stringify_large_numbers(number) for i, number in enumerate(NUMBERS)}
    (folder / "Chart.yaml").write_text("apiVersion: v2\nname: numbers\nversion: 1.0.0\n")
    (folder / "templates").mkdir()
    (folder / "templates" / "all.yaml").write_text("".join(f'{key}: "{{{{ .Values.{key} }}}}"\n' for key in values))
    (folder / "given.json").write_text(json.dumps(values))
    try:
        helm = binaries.helm()
    except binaries.BinaryMissingError as missing:
        pytest.skip(str(missing))
    command = [helm, "template", "x", folder, "--values", folder / "given.json"]
    found: dict[str, str] = yaml.safe_load(subprocess.run(command, capture_output=True, text=True, check=True).stdout)
    return found


@pytest.mark.parametrize("index", range(len(NUMBERS)), ids=map(str, NUMBERS))
def test_numbers_are_printed_as_helm_prints_them(index: int, rendered: dict[str, str]) -> None:
    assert format_value(NUMBERS[index]) == rendered[f"n{index}"]


@pytest.mark.parametrize("index", range(len(NUMBERS)), ids=map(str, NUMBERS))
def test_digits_pass_through_helm(index: int, rendered: dict[str, str]) -> None:
    assert "e" not in rendered[f"d{index}"]
    assert float(rendered[f"d{index}"]) == NUMBERS[index]


def test_fields_of_kubernetes_stay_numbers() -> None:
    tolerations = [{"key": "spot", "tolerationSeconds": 2_592_000}]
    found = stringify_large_numbers(
        {"global": {"placement": {"tolerations": tolerations}}, "tolerations": tolerations, "id": 2_592_000}
    )
    assert found == {"global": {"placement": {"tolerations": tolerations}}, "tolerations": tolerations, "id": "2592000"}


def test_default_values_of_a_chart_become_digits() -> None:
    own = "# about\nnode:\n  member:\n    balance: 1152921504606846976 # in units\n  port: 30333\n"
    tree = {"values.yaml": own.encode(), "charts/a/values.yaml": b"size: 2147483647\n", "files/a.json": b"12345678"}
    found = {path: content.decode() for path, content in quote_large_numbers(tree).items()}
    assert found["values.yaml"] == own.replace("1152921504606846976", '"1152921504606846976"')
    assert found["charts/a/values.yaml"] == 'size: "2147483647"\n'
    assert found["files/a.json"] == "12345678"


def test_default_values_that_are_no_yaml_are_refused() -> None:
    with pytest.raises(ValueError, match=r"values\.yaml is not valid YAML"):
        quote_large_numbers({"values.yaml": b"a: [10000000\n"})


def test_default_values_without_large_numbers_stay_as_they_are() -> None:
    assert quote_large_numbers({"values.yaml": b"a: {{ no YAML"}) == {"values.yaml": b"a: {{ no YAML"}
