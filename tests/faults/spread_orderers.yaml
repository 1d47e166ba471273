# Two channels, and two ordering organizations of which the first has the majority.
apiVersion: bevel-tui/v1
kind: Network
name: flour
platform: {type: fabric, state_database: leveldb, channels: [{name: orders}, {name: invoices}]}
gateway: {type: haproxy}
clusters:
  - {name: east, context: bevel-east, domain: east.example.test}
  - {name: west, context: bevel-west, domain: west.example.test}
organizations:
  - {name: mill, cluster: east, fabric: {orderers: 2, peers: 0}}
  - {name: bakery, cluster: west, fabric: {orderers: 1, peers: 1}}
