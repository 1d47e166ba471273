# Another version is an upgrade of every node, and of nothing else.
preset: besu-two-clusters
change:
  platform.version: 23.10.3
expect:
  change:
    east/supplychain-bes/member-supplychain-1:
    - image.besu.tag
    east/supplychain-bes/validator-1:
    - image.besu.tag
    east/supplychain-bes/validator-2:
    - image.besu.tag
    east/supplychain-bes/validator-3:
    - image.besu.tag
    east/supplychain-bes/validator-4:
    - image.besu.tag
    west/carrier-bes/member-carrier-1:
    - image.besu.tag
