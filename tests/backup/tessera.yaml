# Each node has the whole chain, but only its own Tessera has its payloads.
apiVersion: bevel-tui/v1
kind: Network
name: letters
platform: {type: besu, transaction_manager: tessera}
gateway: {type: none}
clusters:
  - {name: east, context: bevel-east}
organizations:
  - {name: post, cluster: east, besu: {validators: 4, members: 1}}
