# Of two organizations that order both must sign; the one whose orderer it is begins.
preset: fabric-multi-orderer
change:
  organizations.1.fabric.orderers: 4
expect:
  add:
  - east/supplychain-net/allchannel-update-1
  - east/supplychain-net/allchannel-update-2
  - east/supplychain-net/audit-update-1
  - east/supplychain-net/audit-update-2
  - west/carrier-net/allchannel-update-1
  - west/carrier-net/allchannel-update-2
  - west/carrier-net/audit-update-1
  - west/carrier-net/audit-update-2
  - west/carrier-net/orderer-carrier-3
  - west/carrier-net/orderer-carrier-4
  change:
    east/supplychain-net/allchannel:
    - consenters
    east/supplychain-net/audit:
    - consenters
    east/supplychain-net/peer0:
    - global.containerChanges.peer0.env
    west/carrier-net/allchannel:
    - consenters
    - orderers
    west/carrier-net/audit:
    - consenters
    - orderers
    west/carrier-net/peer0:
    - global.containerChanges.peer0.env
