"""Loads `cases.toml`, which has everything that the tests need to know about each of the sandbox's faults."""

import tomllib
from pathlib import Path

CASES = tomllib.loads(Path(__file__).with_name("cases.toml").read_text(encoding="utf-8"))
