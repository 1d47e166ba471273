apiVersion: bevel-tui/v1
kind: Network
name: dynamic-dns
platform: {type: besu}
gateway: {type: haproxy}
dns:
  mode: rfc2136
  rfc2136: {server: 127.0.0.1, key_name: bevel, key: {env: HOME}} # the sandbox's server needs no key
clusters:
  - {name: east, context: bevel-east, domain: east.example.test}
organizations:
  - {name: supplychain, cluster: east, besu: {validators: 1, members: 1}}
