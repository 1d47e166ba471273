"""Runs the contract tests of the Helm drivers against a simulated cluster."""

from __future__ import annotations

import pytest

from tests.clusters.helm.driver_contract import *  # noqa: F403 - the tests

pytestmark = [pytest.mark.sandbox]
