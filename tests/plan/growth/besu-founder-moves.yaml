# The founder has the genesis: that means all of it.
preset: besu-two-clusters
change:
  organizations.0.namespace: elsewhere
expect:
  change:
    east/gateway:
    - service.ports
  add:
  - east/elsewhere/genesis
  - east/elsewhere/member-supplychain-1
  - east/elsewhere/validator-1
  - east/elsewhere/validator-2
  - east/elsewhere/validator-3
  - east/elsewhere/validator-4
  remove:
  - west/carrier-bes/member-carrier-1
  - west/carrier-bes/genesis
  - east/supplychain-bes/member-supplychain-1
  - east/supplychain-bes/validator-4
  - east/supplychain-bes/validator-3
  - east/supplychain-bes/validator-2
  - east/supplychain-bes/validator-1
  - east/supplychain-bes/genesis
  refuse:
    organizations[0].namespace: genesis
