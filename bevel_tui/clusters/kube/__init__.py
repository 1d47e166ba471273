"""Access to Kubernetes API servers. Requests and watches go through the `kubernetes` package (see `official_client`).

Everything else is implemented here, for the reasons below. `tests/clusters/kube/test_official_client.py` demonstrates
each limitation against the package itself, so a test will fail when an upstream release fixes one.

- `contexts`, `credentials`, `oidc`: the package's loader writes to the user's kubeconfig by default, leaves private
  keys in temporary files until the process exits, and ignores impersonation.
- `exec_plugins`, `logins`: the package continues without credentials when a plugin fails.
- `proxies`: the package does not support SOCKS, and sends passwords from ~/.netrc by default.
- `tls`: the package accepts a certificate's common name as its hostname, which kubectl rejects.
- `transport`, `api_errors`: the package does not retry writes after 429 Too Many Requests.
- `client`, `kubernetes_objects.kinds`: the typed APIs are slow to import, and their watch does not relist after
  410 Gone.
- `exec_streams`, `port_forward`: the package's asynchronous streams cannot forward ports.

Objects are plain JSON. Credentials are managed in one place, `logins`, and Helm gets them from there through named
pipes. An interactive login suspends the current view through `clusters.terminal`.
"""
