"""Lines from the logs of healthy Corda 4.9 nodes, which must not become findings."""

import pytest

from bevel_tui.diagnosis.logs.log_lines import is_problem_line
from tests.diagnosis.reported import builders as build
from tests.diagnosis.root_causes import describe_cluster

UNKNOWN_NAME = "java.net.UnknownHostException: node-manufacturer-1.manufacturer-ns: Name or service not known"
CONNECTED = (
    "[INFO ] 2026-12-29T07:14:05,349Z [nioEventLoopGroup-2-1] netty.AMQPClient. - "
    "Connected to node-manufacturer-1.west.example.test:15010, Local address: /10.244.1.15:37404"
)


@pytest.mark.parametrize(
    ("lines", "is_reported"), [((UNKNOWN_NAME, CONNECTED), False), ((CONNECTED, UNKNOWN_NAME), True)]
)
def test_connection_at_the_second_address_ends_a_failed_lookup(lines, is_reported):
    description = describe_cluster(build.behind_gateway(), logs={"org/node-0/node": lines})
    assert ("cannot resolve" in description) == is_reported


def test_keytools_description_of_a_certificate_is_no_complaint():
    assert not is_problem_line("#4: ObjectId: 2.5.29.14 Criticality=false")
