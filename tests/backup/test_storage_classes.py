"""Which storage a restored volume gets: that of the new cluster, never driver, zone or key of the lost one."""

from __future__ import annotations

from typing import Any

import pytest

from bevel_tui.backup.backup_file import SavedVolume
from bevel_tui.backup.decide.decide_restored_volumes import settings_for
from bevel_tui.diagnosis.preflight.storage import DEFAULT_CLASS
from bevel_tui.records.network import Storage

LOST = {
    "provisioner": "ebs.csi.aws.com",
    "parameters": {"encrypted": "true", "kmsKeyId": "arn:aws:kms:eu-west-1:1:key/x"},
    "allowedTopologies": [{"matchLabelExpressions": [{"key": "zone", "values": ["eu-west-1a"]}]}],
    "reclaimPolicy": "Retain",
}
CLAIM = {"metadata": {"name": "data"}, "spec": {"storageClassName": "storage-ca"}}


def storage_class(name: str, provisioner: str, *, default: bool = False, **more: Any) -> dict[str, Any]:
    meta = {"name": name, "annotations": {DEFAULT_CLASS: "true"} if default else {}}
    return {"metadata": meta, "provisioner": provisioner, **more}


CLASSES = [
    storage_class("fast", "disk.csi.azure.com", parameters={"skuName": "Premium_LRS"}),
    storage_class("default", "disk.csi.azure.com", default=True, parameters={"skuName": "StandardSSD_LRS"}),
    storage_class("local", "rancher.io/local-path"),
]


@pytest.mark.parametrize(
    ("storage", "chosen", "expected"),
    [
        (Storage(), None, ("disk.csi.azure.com", {"skuName": "StandardSSD_LRS"})),
        (Storage(), "local", ("rancher.io/local-path", None)),
        (Storage(class_name="fast"), None, ("disk.csi.azure.com", {"skuName": "Premium_LRS"})),
        (Storage(class_name="gone"), None, ("disk.csi.azure.com", {"skuName": "StandardSSD_LRS"})),
        (Storage(provisioner="ebs.csi.aws.com"), None, ("disk.csi.azure.com", {"skuName": "StandardSSD_LRS"})),
        (
            Storage(provisioner="rancher.io/local-path", parameters={"a": "b"}),
            None,
            ("rancher.io/local-path", {"a": "b"}),
        ),
    ],
)
def test_a_copied_volume_gets_the_storage_of_the_new_cluster(
    storage: Storage, chosen: str | None, expected: tuple[str, Any]
) -> None:
    found = settings_for(SavedVolume(release="ca", claim=CLAIM, storage_class=LOST), storage, CLASSES, chosen)
    assert found is not None and (found["provisioner"], found.get("parameters")) == expected
    assert "allowedTopologies" not in found and found["reclaimPolicy"] == "Retain"


def test_a_volume_from_a_snapshot_needs_its_driver() -> None:
    volume = SavedVolume(release="ca", claim=CLAIM, storage_class=LOST, snapshot={"driver": "ebs.csi.aws.com"})
    found = settings_for(volume, Storage(), CLASSES, None)
    assert found is not None and found["provisioner"] == "ebs.csi.aws.com" and "parameters" not in found


def test_a_cluster_without_a_suitable_class_is_reported() -> None:
    assert (
        settings_for(SavedVolume(release="ca", claim=CLAIM, storage_class=LOST), Storage(), CLASSES[2:], None) is None
    )
