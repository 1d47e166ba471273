"""Consecutive tests share the states that they reach."""

import contextlib

import pytest


@pytest.fixture(scope="session")
def states():
    from tests.sequences.saved_states import SavedStates  # it imports the whole sandbox

    with contextlib.closing(SavedStates()) as saved_states:
        yield saved_states
