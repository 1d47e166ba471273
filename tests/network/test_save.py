"""Network -> text -> the same Network."""

from __future__ import annotations

import yaml
from hypothesis import example, given, settings

from bevel_tui.network.load import load, parse
from bevel_tui.network.model import Network
from bevel_tui.network.rules import problems
from bevel_tui.network.save import dump
from bevel_tui.text.strict_yaml_parser import read
from tests.network.documents import BESU, FABRIC, build_network, with_values
from tests.network.strategies import networks
from tests.sampling import count_examples


def reread(text: str) -> Network:
    """The Network of a text, whatever the rules say of it."""
    return Network.model_validate(read(text).data, strict=True)


@settings(max_examples=count_examples(25, 100))
@given(networks())
@example(build_network(FABRIC))  # a drawn network nearly always breaks a rule
@example(build_network(BESU, ("clusters.0.kubeconfig", "a\x85b")))
def test_saved_network_loads_unchanged_in_every_reader(network: Network) -> None:
    text = dump(network)
    assert reread(text) == network
    # YAML 1.1 (PyYAML, Ansible) and 1.2 (editors) interpret bare words differently.
    assert Network.model_validate(yaml.safe_load(text)) == network
    if not any(problem.severity == "error" for problem in problems(network)):
        assert parse(text) == network


def test_the_text_is_stable_short_and_in_order() -> None:
    assert dump(
        build_network(with_values(FABRIC, ("organizations.1.managed", False), ("gateway.p2p_ports", "15010-15050")))
    ) == (
        """\
# A network for bevel-tui. To validate this file in your editor, run: bevel-tui schema > preset.schema.json
apiVersion: bevel-tui/v1
kind: Network
name: net
platform:
  type: fabric
gateway:
  type: haproxy
clusters:
  - name: east
    context: c-east
    domain: east.example.test
  - name: west
    context: c-west
    domain: west.example.test
organizations:
  - name: supplychain
    cluster: east
    fabric:
      orderers: 3
      ca_admin:
        env: A
  - name: carrier
    cluster: west
    managed: false
    fabric:
      ca_admin:
        env: B
"""
    )


def test_the_order_of_a_document_does_not_matter() -> None:
    assert dump(build_network(dict(reversed(BESU.items())))) == dump(build_network(BESU))


def test_the_schema_can_be_named_otherwise() -> None:
    assert dump(build_network(BESU), schema="./s.json").startswith("# yaml-language-server: $schema=./s.json\n")


def test_secrets_are_saved_as_references() -> None:
    text = dump(build_network(BESU, ("platform.account_password", {"env": "PASSWORD"})))
    assert "account_password:\n    env: PASSWORD\n" in text


def test_clusters_without_a_domain_are_written_without_the_field() -> None:
    assert "domain" not in dump(load("besu-one-cluster"))
