"""Find the hop at which a failed request stops.

`failures` selects what to trace, `layout` locates the hops in the cluster's objects, `requests` repeats the request,
`hops` decides what the attempts prove, `elimination` compares them with all other observations, and `explain` names
the cause and the remedy. Only `requests` does I/O.
"""
