# An update takes it out, then it goes.
preset: fabric-two-clusters
history:
- organizations.0.fabric.orderers: 5
change:
  organizations.0.fabric.orderers: 4
expect:
  add:
  - east/supplychain-net/allchannel-update-3
  - east/supplychain-net/allchannel-update-4
  change:
    east/supplychain-net/allchannel:
    - orderers
    east/supplychain-net/peer0:
    - global.containerChanges.peer0.env[1].value
    east/supplychain-net/peer1:
    - global.containerChanges.peer1.env[1].value
    west/carrier-net/peer0:
    - global.containerChanges.peer0.env[1].value
  remove:
  - east/supplychain-net/allchannel-update-2
  - east/supplychain-net/orderer5
