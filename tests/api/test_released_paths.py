"""Import paths from earlier releases still work after the code has moved."""

from importlib import import_module
from importlib.util import find_spec

import pytest

from bevel_tui import api

#: where the types in the signatures of `api` were defined in 0.9.0
SIGNATURE_TYPES = [
    "clusters.options.RunOptions",
    "clusters.public_material.Place",
    "clusters.public_material.Published",
    "clusters.state.bundle_file.Bundle",
    "clusters.stop_pause_retry.Cancellation",
    "clusters.stop_pause_retry.RunControl",
    "diagnosis.certificate_list.Expiry",
    "diagnosis.snapshot_changes.Moment",
    "network.bevel_yaml.read.Imported",
    "network.bevel_yaml.write.Exported",
    "network.model.Network",
    "operations.adopt.releases_to_networks.Adopted",
    "operations.adopt.releases_to_networks.RunningNetwork",
    "operations.backup.backup_file.Backup",
    "operations.deploy.handoff.bundle_import.Taken",
    "operations.deploy.needed_images.NeededChart",
    "operations.deploy.needed_images.NeededImage",
    "operations.deploy.plan_diff.Change",
    "operations.deploy.plan_diff.Preview",
    "operations.ledger.contracts.ShowRun",
    "operations.watch.watch.Watching",
    "plan.footprint.Footprint",
    "plan.graph.Plan",
    "platforms.common.network_yaml.bevel_yaml.Options",
    "reachability.dns.record_formats.Form",
    "records.actions.Action",
    "records.actions.ActionDone",
    "records.actions.Subject",
    "records.contracts.Contract",
    "records.contracts.ContractCall",
    "records.contracts.ContractResult",
    "records.contracts.ContractSource",
    "records.dns.DomainState",
    "records.errors.BevelError",
    "records.events.AnyEvent",
    "records.events.DnsWaiting",
    "records.events.EndpointSummary",
    "records.fields.SecretRef",
    "records.findings.Diagnosis",
    "records.ledger.LedgerBlock",
    "records.ledger.LedgerQuery",
    "records.ledger.LedgerTransaction",
    "records.ledger.NodeHeight",
    "records.renewal.Renewal",
    "records.snapshot.Snapshot",
    "records.survey.Answer",
    "records.survey.SurveyRow",
]


@pytest.mark.parametrize("path", SIGNATURE_TYPES)
def test_type_in_an_api_signature_can_be_imported_from_its_released_path(path):
    module, _, name = path.rpartition(".")
    assert hasattr(import_module(f"bevel_tui.{module}"), name)


@pytest.mark.parametrize(
    ("module", "name"),
    [
        ("engine.cancel", "Cancellation"),
        ("engine.options", "RunOptions"),
        ("engine.publish", "Place"),
        ("network.basics", "SecretRef"),
        ("network.bevel.reading", "Options"),
        ("platforms.common.network_yaml.bevel_yaml", "Options"),
    ],
)
def test_released_path_gives_the_same_argument_type_as_the_api(module, name):
    assert getattr(import_module(f"bevel_tui.{module}"), name) is getattr(api, name)


@pytest.mark.parametrize("module", ["views.state", "views.report.facts", "views.report.page"])
def test_modules_that_released_examples_import_still_exist(module):
    assert find_spec(f"bevel_tui.{module}") is not None
