# One ordering organization, and two members in another cluster.
apiVersion: bevel-tui/v1
kind: Network
name: flour
platform: {type: fabric, state_database: leveldb, channels: [{name: orders}]}
gateway: {type: haproxy}
clusters:
  - {name: east, context: bevel-east, domain: east.example.test}
  - {name: west, context: bevel-west, domain: west.example.test}
organizations:
  - {name: mill, cluster: east, fabric: {orderers: 1, peers: 1}}
  - {name: bakery, cluster: west, fabric: {peers: 1, users: [{name: clerk}]}}
  - {name: shop, cluster: west, fabric: {peers: 1}}
