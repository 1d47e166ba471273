"""Access to Kubernetes API servers. The `kubernetes` package carries the requests and watches (`official_client`).

Our own code does the rest, for these reasons. `tests/clusters/kube/test_official_client.py` shows each one with the package
itself, so a release that removes a reason fails a test.

- `contexts`, `credentials`, `oidc`: the package's loader writes the user's kubeconfig by default, leaves private keys in
  temporary files until the process ends, and ignores impersonation.
- `exec_plugins`, `logins`: the package goes on without credentials when a plugin fails.
- `proxies`: the package has no SOCKS, and by default it sends the passwords of ~/.netrc.
- `tls`: the package accepts a certificate's common name as its host name, which kubectl refuses.
- `transport`, `api_errors`: the package repeats no write after 429 Too Many Requests.
- `client`, `kinds`: the typed APIs are slow to import, and their watch does not list again after 410 Gone.
- `exec_streams`, `port_forward`: the package's asynchronous streams cannot forward a port.
"""
