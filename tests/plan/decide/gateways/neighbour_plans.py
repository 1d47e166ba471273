"""A second network, `stage`, beside the network `trade`, for the rules about what they share in cluster east."""

from dataclasses import replace

from bevel_tui.plan.decide.neighbour_networks import Neighbour, OtherNetworks, is_shared
from bevel_tui.plan.step_queries import locate_release
from bevel_tui.records.errors import BevelError
from tests.laws.cluster_model import plan_network
from tests.plan.decide.effects.release_model import make_preset

GATEWAY_ID = "east/gateway"
NODE_ID = "east/alpha-bes/validator-1"
STAGE_NODE_ID = "east/delta-bes/validator-1"


def make_stage(*nodes, gateway="haproxy", ports="15100-15140", **fields):
    fields = {"name": "stage", "owners": ("delta", "omega"), **fields}
    return make_preset(*nodes, gateway={"type": gateway, "p2p_ports": ports}, **fields)


def with_ranges(*ranges):
    return {"exposure": {"source_ranges": ranges}}


def with_external_dns(**settings):
    return {"dns": {"mode": "external-dns", "external_dns": {"provider": "aws", **settings}}}


def list_steps(network):
    return plan_network(network).steps


def change_step(steps, step_id, **fields):
    assert step_id in {step.id for step in steps}
    return tuple(replace(step, **fields) if step.id == step_id else step for step in steps)


def make_neighbour(network, step_id=None, **fields):
    """Return the network as its neighbours see it, with these changes to one of its steps."""
    steps = change_step(list_steps(network), step_id, **fields) if step_id else list_steps(network)
    return Neighbour(network.name, steps, preset=network)


def share(*others, owner="stage"):
    """Return these networks or neighbours as those of cluster east, where `owner` has installed the shared releases."""
    neighbours = tuple(other if isinstance(other, Neighbour) else make_neighbour(other) for other in others)
    owners = {locate_release(step): owner for each in neighbours for step in each.steps if is_shared(step)}
    return OtherNetworks({"east": neighbours}, owners)


def find_refusal(rule, *arguments, **options):
    """Return the error that a rule raises, or None."""
    try:
        rule(*arguments, **options)
    except BevelError as error:
        return error
    return None


def list_problems(rule, *arguments):
    """Return the details of a rule's refusal to share a cluster, which are empty if it does not refuse."""
    error = find_refusal(rule, *arguments)
    assert error is None or (error.code == "gateway-shared" and error.details)
    return list(error.details) if error else []
