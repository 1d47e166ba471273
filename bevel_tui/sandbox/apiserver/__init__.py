"""Simulated Kubernetes API servers, complete enough for unmodified kubectl, Helm and Kubernetes clients.

No existing package does this: the emulators on PyPI either fail at Helm's OpenAPI step or have no server, and all the
others need containers or a Kubernetes build. Names, fields, types, list keys and merge
keys come from the OpenAPI documents that Kubernetes publishes (`data/`, `tools/kubernetes_api.py`). Responses and
messages use the real server's wording, because both people and tools read them.

The server also does the work of a few controllers: it garbage-collects dependents, deletes namespaces, creates the
default ServiceAccount and the root CA ConfigMap, and sets the Established condition on CRDs. The workload simulator
does the rest (nodes, running pods, Deployments, Jobs, volumes, load balancers). The simulator is an HTTP client, so it
could drive a real API server in the same way. As in Kubernetes, deleting a scheduled pod only *marks* it for deletion;
the kubelet (the simulator) then removes it by sending a second DELETE with gracePeriodSeconds 0.

The server adds these paths under ``/bevel-tui/``, which real servers do not have:

- ``POST /bevel-tui/logs/{namespace}/{pod}/{container}[?previous=true]`` appends to a container's log; PUT replaces it
- ``GET /bevel-tui/metrics`` returns the number of requests by user, verb and resource
"""

from bevel_tui.sandbox.apiserver.cluster import SimulatedCluster
from bevel_tui.sandbox.kubeconfig import write_kubeconfig

__all__ = ["SimulatedCluster", "write_kubeconfig"]
