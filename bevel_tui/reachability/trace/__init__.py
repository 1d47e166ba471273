"""Find the hop at which a failed request stops.

`failures` selects what to trace, `layout` locates the hops in the cluster's objects, `requests` repeats the request,
`hops` decides what the attempts prove, `elimination` compares them with all other observations, and `explain` names
the cause and the remedy. Only `requests` does I/O.

`operations.deploy.probe.trace_failures` stores the resulting `PathTrace` in the check result, and `views.trace` draws
it. `explain` is the only place that derives a cause and a remedy from the hops. The diagnosis may still find the object
that broke a hop, but never blames a hop that has passed. If a release fails before the checks,
`operations.deploy.probe.needed_paths` traces the paths that it needs.
"""
