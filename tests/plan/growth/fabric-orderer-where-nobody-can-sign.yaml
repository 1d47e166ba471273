# Two organizations order, and one of them left: one is no majority.
preset: fabric-multi-orderer
history:
- organizations.1: null
  platform.channels:
  - name: allchannel
    participants: [supplychain]
  - name: audit
    participants: [supplychain]
  platform.chaincodes: []
change:
  organizations.0.fabric.orderers: 4
expect:
  add:
  - east/supplychain-net/allchannel-update-1
  - east/supplychain-net/audit-update-1
  - east/supplychain-net/orderer4
  change:
    east/supplychain-net/allchannel:
    - consenters
    - orderers
    east/supplychain-net/audit:
    - consenters
    - orderers
    east/supplychain-net/peer0:
    - global.containerChanges.peer0.env
  refuse:
    channel allchannel: channel/allchannel
    channel audit: channel/audit
