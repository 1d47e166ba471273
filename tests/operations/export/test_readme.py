"""Advice in the README of an export."""

from __future__ import annotations

import re

import yaml

from bevel_tui.network.load import load
from bevel_tui.operations.export.files import ExportTarget, render_texts
from bevel_tui.plan.build import build


def test_an_automated_sync_is_set_in_the_file_that_argocd_restores() -> None:
    network = load("besu-two-clusters")
    files = {str(path): text for path, text in render_texts(network, build(network), ExportTarget("argocd")).items()}
    parents = [document for text in files.values() if "selfHeal: true" in text for document in yaml.safe_load_all(text)]
    assert parents, "a parent Application undoes changes in the cluster"
    assert re.search(r"`automated: {}`.*`syncPolicy`.*`apps/`", files["README.md"])
