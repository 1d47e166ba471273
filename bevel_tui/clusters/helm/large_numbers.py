"""Quote large numbers in a chart's default values, so that Helm does not print them with an exponent.

`platforms.common.numbers` does the same for the values in a plan.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import lru_cache

import yaml

from bevel_tui.charts.chart_files import Tree
from bevel_tui.platforms.common.numbers import KUBERNETES_FIELDS, stringify_large_numbers
from bevel_tui.text.bounded_parsers import check_yaml

#: a number that may be printed with an exponent; files without a match do not need to be parsed
_LARGE = re.compile(rb"\d{7}|\d[eE][+-]?\d|0\.0000")


def quote_large_numbers(tree: Tree) -> Tree:
    """Return the chart with the large numbers in its values files quoted, including those of subcharts.

    Raise ValueError if a values file is not valid YAML.
    """
    changed_files = {
        path: _quote_numbers(path, content.decode()).encode()
        for path, content in tree.items()
        if path.rpartition("/")[2] == "values.yaml" and _LARGE.search(content)
    }
    return {**tree, **changed_files}


@lru_cache(maxsize=64)  # parsing is slow, and many releases use the same chart
def _quote_numbers(path: str, text: str) -> str:
    try:
        check_yaml(text)
        root = yaml.compose(text, yaml.SafeLoader)
    except (yaml.YAMLError, ValueError) as error:
        raise ValueError(f"{path} is not valid YAML: {error}") from None
    places = [] if root is None else sorted(_find_large_numbers(root), reverse=True)
    for start, end, digits in places:
        text = f'{text[:start]}"{digits}"{text[end:]}'
    return text


def _find_large_numbers(node: yaml.Node) -> Iterator[tuple[int, int, str]]:
    """Yield (start, end, digits) for each large number under a YAML node."""
    if isinstance(node, yaml.MappingNode):
        for key, item in node.value:
            if key.value not in KUBERNETES_FIELDS:
                yield from _find_large_numbers(item)
    elif isinstance(node, yaml.SequenceNode):
        for item in node.value:
            yield from _find_large_numbers(item)
    elif node.tag in ("tag:yaml.org,2002:int", "tag:yaml.org,2002:float"):
        digits = stringify_large_numbers(yaml.safe_load(node.value))
        if isinstance(digits, str):
            yield node.start_mark.index, node.end_mark.index, digits
