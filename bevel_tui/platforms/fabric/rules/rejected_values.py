"""Refuse the names and addresses in a Fabric preset that OpenSSL, Fabric or a container runtime would reject."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common.subject_limits import find_attribute_problem
from bevel_tui.platforms.fabric import names
from bevel_tui.platforms.fabric.settings import Fabric
from bevel_tui.records.network import Network
from bevel_tui.records.preset_problem import REJECTED, PresetProblem, check_value, error
from bevel_tui.text import name_syntax
from bevel_tui.text.enumerations import join_names

#: [fabric: core/chaincode/lifecycle/scc.go, systemChaincodeNames]
_SYSTEM_CHAINCODES = frozenset({"cscc", "escc", "lscc", "qscc", "vscc"})
#: the reserved attributes that a registrar can set [fabric-ca: lib/attr/attribute.go]
_CA_ATTRIBUTES = (
    *("hf.Registrar.Roles", "hf.Registrar.DelegateRoles", "hf.Registrar.Attributes"),
    *("hf.Revoker", "hf.GenCRL", "hf.IntermediateCA", "hf.AffiliationMgr"),
)


def check_ca_subjects(network: Network) -> Iterator[PresetProblem]:
    """Check that OpenSSL can create each CA's certificate. [fabric-ca-server/templates/statefulset.yaml]"""
    for i, organization in enumerate(network.organizations):
        if organization.subject is None or organization.state == "existing":
            continue
        problem = find_attribute_problem(names.read_ca_attributes(organization).items(), is_utf8=True)
        if problem:
            text = f"OpenSSL cannot create the CA certificate of {organization.name}, because {problem}"
            yield error(REJECTED, ("organizations", i, "subject"), text)


def check_user_attributes(network: Network) -> Iterator[PresetProblem]:
    """Check that the CA can register each user's attributes.

    The chart appends ``:ecert`` to each value, and fabric-ca-client allows only one colon.
    [fabric-catools/templates/configmap.yaml]
    """
    for i, organization in enumerate(network.organizations):
        for j, user in enumerate(names.fabric_roles(organization).users):
            for key, value in user.attributes.items():
                path = ("organizations", i, "fabric", "users", j, "attributes", key)
                if key.startswith("hf.") and key not in _CA_ATTRIBUTES:
                    text = f"Fabric's CA reserves the prefix hf. and accepts only {join_names(_CA_ATTRIBUTES)}; rename the attribute"
                    yield error(REJECTED, path, text)
                elif ":" in value:
                    yield error(
                        REJECTED, path, "Fabric's CA client rejects a value with a colon; use another separator"
                    )


def check_chaincode_names(network: Network) -> Iterator[PresetProblem]:
    """Check the name of each chaincode, and the addresses of its code."""
    if not isinstance(network.platform, Fabric):
        return
    for i, chaincode in enumerate(network.platform.chaincodes):
        path = ("platform", "chaincodes", i)
        if chaincode.name in _SYSTEM_CHAINCODES:
            text = f"Fabric reserves {chaincode.name} for a system chaincode; choose another name"
            yield error(REJECTED, (*path, "name"), text)
        yield from check_value((*path, "registry"), chaincode.registry, name_syntax.find_registry_problem)
        if chaincode.repository is not None:
            url = f"https://{chaincode.repository.url}"
            yield from check_value((*path, "repository", "url"), url, name_syntax.find_url_problem)
        external = chaincode.external
        if external is not None:
            yield from check_value((*path, "external", "image"), external.image, name_syntax.find_image_problem)
            yield from check_value((*path, "external", "address"), external.address, name_syntax.find_server_problem)


RULES = (check_ca_subjects, check_user_attributes, check_chaincode_names)
