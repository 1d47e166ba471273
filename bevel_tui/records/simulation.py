"""The description that a simulated cluster stores about itself, so that any bevel-tui process can recognize and reach
it.

It is JSON in the key ``description.json`` of the ConfigMap ``bevel-tui-sandbox`` in ``kube-system``. A real cluster
has no such ConfigMap.
"""

from __future__ import annotations

from pydantic import BaseModel, ConfigDict

CONFIGMAP_NAME = "bevel-tui-sandbox"
CONFIGMAP_NAMESPACE = "kube-system"
CONFIGMAP_KEY = "description.json"


class Simulation(BaseModel):
    """How to reach a simulated cluster.

    - `dns`: ``address:port`` of the sandbox's authoritative name server.
    - `dial`: from ``host:port`` in the simulated network to ``address:port`` on loopback, like curl's --connect-to.
    - `speed`: factor for simulated time (2.0: twice as fast).
    - `external_dns`: the sandbox itself reads external-dns' annotations, so the clusters have no Deployment of it.
    - `load_balancer`: the sandbox itself gives addresses to Services, so the cluster shows no controller for that.
    """

    model_config = ConfigDict(frozen=True, extra="ignore")

    cluster: str
    speed: float = 1.0
    dns: str
    dial: dict[str, str] = {}
    external_dns: bool = True
    load_balancer: bool = True
