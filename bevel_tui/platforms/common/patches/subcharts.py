"""Patches for the subcharts that all platforms share: bevel-vault-mgmt and bevel-storageclass."""

from __future__ import annotations

import re

from bevel_tui.charts.chart_files import PatchMismatchError, Tree, replace_in_templates, templates
from bevel_tui.charts.patches import define_patch
from bevel_tui.platforms.common.shared_charts import ACCOUNT_PULL_SECRET, EXISTING_STORAGE_CLASS
from bevel_tui.platforms.common.vault_binding import EXISTING_BINDING
from bevel_tui.platforms.common.volumes import CLUSTER_CLASS

_CLASS_NAME = re.compile(r"^( *)storageClassName:.*$", re.MULTILINE)
_CLASS = re.compile(r"^kind: StorageClass\s*$", re.MULTILINE)
_FROM_VALUES = r"""\1{{- with ($.Values.global | default dict).storageClass }}
\1storageClassName: {{ quote . }}
\1{{- end }}"""


@define_patch(ACCOUNT_PULL_SECRET)
def account_pull_secret(tree: Tree) -> Tree:
    """Add ``global.pullSecret`` to the namespace's ServiceAccount, for pods without their own pull secret.

    The Jobs and hooks of besu-genesis and of the tessera charts ignore image.pullSecret.
    [bevel-vault-mgmt/templates/serviceAccount.yaml]
    """
    return replace_in_templates(
        tree,
        r"^(kind: ServiceAccount\nmetadata:\n  name: .*\n  namespace: .*\n)",
        r"{{- with .Values.global.pullSecret }}\nimagePullSecrets:\n- name: {{ . }}\n{{- end }}\n\1",
        what="a ServiceAccount",
    )


@define_patch(EXISTING_BINDING)
def remove_binding(tree: Tree) -> Tree:
    """Remove the ClusterRoleBinding from a chart. [bevel-vault-mgmt/templates/serviceAccount.yaml]"""
    return replace_in_templates(
        tree, r"^apiVersion: \S+\nkind: ClusterRoleBinding\n(?:(?!\{\{-|---).*\n)+", "", what="a ClusterRoleBinding"
    )


@define_patch(EXISTING_STORAGE_CLASS)
def existing_storage_class(tree: Tree) -> Tree:
    """Remove the chart's StorageClass because the cluster already has one with the same name.

    The charts name the StorageClass after the release (``storage-peer0``). It is cluster-scoped and owned by one
    release, and Helm rejects a second owner. [bevel-storageclass/templates]
    """
    class_paths = {path for path, text in templates(tree).items() if _CLASS.search(text)}
    if not class_paths:
        raise PatchMismatchError("its templates do not contain a StorageClass")
    return {path: content for path, content in tree.items() if path not in class_paths}


@define_patch(CLUSTER_CLASS)
def use_cluster_class(tree: Tree) -> Tree:
    """Remove the chart's StorageClass and make its claims use ``global.storageClass``, or the default class if that is
    unset.
    """
    if not any(_CLASS_NAME.search(text) for text in templates(tree).values()):
        raise PatchMismatchError("its templates do not contain a volume claim")
    patched = dict(tree)
    for path, text in templates(tree).items():
        if _CLASS.search(text):
            del patched[path]
        elif _CLASS_NAME.search(text):
            patched[path] = _CLASS_NAME.sub(_FROM_VALUES, text).encode()
    return patched
