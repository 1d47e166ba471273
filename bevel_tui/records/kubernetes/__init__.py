"""Facts about Kubernetes objects that need no cluster: their kinds, their readiness, and the permit to destroy one."""
