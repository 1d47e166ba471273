"""The metadata that a simulated cluster publishes, so that any bevel-tui process can recognize it and connect to it.

It is stored as JSON under the key ``description.json`` of the ConfigMap ``bevel-tui-sandbox`` in ``kube-system``. Real
clusters do not have this ConfigMap.
"""

from __future__ import annotations

from pydantic import BaseModel, ConfigDict

CONFIGMAP_NAME = "bevel-tui-sandbox"
CONFIGMAP_NAMESPACE = "kube-system"
CONFIGMAP_KEY = "description.json"


class Simulation(BaseModel):
    """How to connect to a simulated cluster.

    - `dns`: the ``address:port`` of the sandbox's authoritative name server.
    - `dial`: maps ``host:port`` in the simulated network to a loopback ``address:port``, like curl's --connect-to.
    - `speed`: the speed of simulated time, where 2.0 is twice as fast.
    - `external_dns`: whether the sandbox handles external-dns annotations itself, without an external-dns Deployment.
    - `load_balancer`: whether the sandbox assigns addresses to Services itself, without a load balancer controller.
    """

    model_config = ConfigDict(frozen=True, extra="ignore")

    cluster: str
    speed: float = 1.0
    dns: str
    dial: dict[str, str] = {}
    external_dns: bool = True
    load_balancer: bool = True
