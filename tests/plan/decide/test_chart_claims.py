"""A stop deletes no claim that a chart has created, such as the one of Fabric's console, without consent."""

import base64
import gzip
import json

import pytest
import yaml

from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.plan.decide.command import Command
from bevel_tui.plan.decide.decide import decide
from bevel_tui.plan.observed.release_manifests import parse_manifest
from bevel_tui.plan.observed.step_questions import UnpackedRecord
from bevel_tui.plan.step_queries import list_rendered_claims, select_releases
from bevel_tui.records.objects import KubeObject
from tests.laws.cluster_model import ClusterModel, plan_network
from tests.sequences.networks import make_preset

CONSENT = "volume/alpha-net/alphaconsole-db-volume"


def deploy_console(network, *, has_annotations):
    """Earlier versions installed the console without the annotation that makes Helm keep its claim."""
    model = ClusterModel()
    steps = select_releases(model.deploy(network).plan.steps)
    (console,) = (step for step in steps if list_rendered_claims(step))
    (ref,) = list_rendered_claims(console)
    (claim,) = (obj for obj in manifests(console) if KubeObject(obj).name == ref.name)
    if not has_annotations:
        claim = {**claim, "metadata": {**claim["metadata"], "annotations": {}}}
    objects = model.objects_in("east")
    objects[ref] = claim
    (record,) = (ref for ref in objects if ref.name == f"sh.helm.release.v1.{console.release}.v1")
    release = gzip.compress(json.dumps({"manifest": yaml.safe_dump(claim)}).encode())
    objects[record] |= {"data": {"release": base64.b64encode(base64.b64encode(release)).decode()}}
    return model


def list_refused(model, network, *allowed):
    """The model cannot decode Helm's records, so this does it when a rule asks."""
    command = Command("destroy", planner=plan_network, allowed=allowed)

    def decide_stop(running):
        for ref, record in model.objects_in("east").items():
            if "release" in record.get("data", ()):
                question = UnpackedRecord(("east", ref.kind, ref.namespace, ref.name), parse_manifest, record)
                running.answers[question] = parse_manifest(record)
        return decide(network, running, command)

    return [refusal.effect.name for refusal in model.evaluate(decide_stop, network).refusals]


@pytest.mark.parametrize(("has_annotations", "consents"), [(True, []), (False, [CONSENT])])
def test_a_stop_needs_consent_only_if_helm_would_delete_the_consoles_claim(has_annotations, consents):
    document = make_preset("fabric", 1)
    document["organizations"][0]["fabric"]["console"] = True
    network = resolve_defaults(Network.model_validate(document))
    model = deploy_console(network, has_annotations=has_annotations)
    assert list_refused(model, network) == consents
    assert list_refused(model, network, *consents) == []
