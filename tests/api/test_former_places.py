"""Types that callers of the released version import stay where they were for one release."""

from importlib import import_module
from importlib.util import find_spec

import pytest

from bevel_tui import api


@pytest.mark.parametrize(
    ("former", "name"),
    [
        ("engine.cancel", "Cancellation"),
        ("engine.options", "RunOptions"),
        ("engine.publish", "Place"),
        ("network.basics", "SecretRef"),
        ("network.bevel.reading", "Options"),
    ],
)
def test_former_module_offers_the_type_of_the_api(former, name):
    assert getattr(import_module(f"bevel_tui.{former}"), name) is getattr(api, name)


@pytest.mark.parametrize("module", ["views.state", "views.report.facts", "views.report.page"])
def test_modules_that_released_examples_import_still_exist(module):
    assert find_spec(f"bevel_tui.{module}") is not None
