# They join the channel and follow it; then one update after the other makes them consenters.
preset: fabric-two-clusters
change:
  organizations.0.fabric.orderers: 5
expect:
  add:
  - east/supplychain-net/allchannel-update-1
  - east/supplychain-net/allchannel-update-2
  - east/supplychain-net/orderer4
  - east/supplychain-net/orderer5
  change:
    east/supplychain-net/allchannel:
    - consenters
    - orderers
    east/supplychain-net/peer0:
    - global.containerChanges.peer0.env
    east/supplychain-net/peer1:
    - global.containerChanges.peer1.env
    west/carrier-net/peer0:
    - global.containerChanges.peer0.env
