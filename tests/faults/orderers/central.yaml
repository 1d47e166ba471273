# The layout that version 0.8.0 proposed for three clusters, and a channel without bank.
apiVersion: bevel-tui/v1
kind: Network
name: trade
platform:
  type: fabric
  channels:
    - {name: orders, batch: {timeout: 500ms}}
    - {name: audit, participants: [maker, carrier]}
gateway: {type: haproxy}
clusters:
  - {name: east, context: bevel-east, domain: east.example.test}
  - {name: west, context: bevel-west, domain: west.example.test}
  - {name: north, context: bevel-north, domain: north.example.test}
organizations:
  - {name: maker, cluster: east, fabric: {orderers: 3, peers: 1}}
  - {name: carrier, cluster: west, fabric: {orderers: 0, peers: 1, users: [{name: clerk}]}}
  - {name: bank, cluster: north, fabric: {orderers: 0, peers: 1}}
