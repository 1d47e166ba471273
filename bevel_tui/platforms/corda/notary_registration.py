"""bevel-tui's own chart for registering another organization's notary with the network map.

In Bevel, each notary logs in as the network map's administrator, so members would need that password and a public route
to the admin API. With this chart, the notary only prints its signed node info, which is public. A handoff copies it to
the founder, whose Job logs in from inside the cluster.
"""

from __future__ import annotations

from bevel_tui.charts.pod_behaviour import describe_pods, job_container
from bevel_tui.platforms.common import manifest_builders, shared_charts
from bevel_tui.platforms.common.chart_values import Chart
from bevel_tui.platforms.corda.chart_parts import NMS_TLS
from bevel_tui.platforms.corda.passwords import ADMIN_SAMPLE
from bevel_tui.records.objects import MutableObject
from bevel_tui.text.shell import read_script

CHART = "corda-notary-registration"
CONTAINER = "register-notary"
#: the data key in the ConfigMap that is named after the release
NODE_INFO = "nodeInfo"
BEHAVIOUR = describe_pods("1.0.0", job_container(r"{release}", CONTAINER, 0.4, "corda-register-notary"))


def make_job(chart: Chart) -> list[MutableObject]:
    """Build the registration Job, the chart's only object.

    The Job's environment contains the sample admin password. The pod policy replaces it with the real one, unless the
    network map still uses the sample.
    """
    environment = {
        "NMS_URL": chart.text("networkMap.url"),
        "NMS_SERVICE": chart.text("networkMap.service"),
        "NOTARY_KIND": "validating" if chart.on("validating") else "nonValidating",
        "NMS_PASSWORD": ADMIN_SAMPLE,
    }
    volumes = [manifest_builders.from_config_map("notary", chart.release, NODE_INFO)]
    if environment["NMS_URL"].startswith("https:"):
        volumes.append(
            {"name": "trust", "secret": {"secretName": NMS_TLS, "items": [{"key": "tls.crt", "path": "tls.crt"}]}}
        )
    container = manifest_builders.container(
        CONTAINER,
        shared_charts.ALPINE,
        script=read_script(__file__, "register_notary.sh").splitlines(),
        env=environment,
        mounts={volume["name"]: f"/{volume['name']}" for volume in volumes},
    )
    labels = manifest_builders.labels(chart.release, chart.namespace, name=CONTAINER, component="job", part_of=CHART)
    pod = manifest_builders.pod(labels, chart.account, [container], volumes=volumes)
    pod["spec"]["automountServiceAccountToken"] = False
    return [manifest_builders.job(chart.release, chart.namespace, pod, backoff=6)]
