# yaml-language-server: $schema=../docs/preset.schema.json
#
# A Fabric network of two organizations in one Kubernetes cluster, with a chaincode that runs as a separate server
# ("external chaincode"): each organization runs the server image alongside its peers, which don't need Docker.
# Try it without a cluster:        bevel-tui deploy fabric-chaincode --sandbox
# To use it, copy this file and change the context, the organizations and the chaincode image.
apiVersion: bevel-tui/v1
kind: Network
name: fabric-chaincode

platform:
  type: fabric
  channels:
    - name: allchannel
      batch: {timeout: 500ms, max_messages: 500} # for new networks; Bevel cuts blocks after 2s or 10 transactions
  chaincodes:
    # Installed on every peer, approved by each organization, committed once, then initialized with one call.
    # For new code, change the version; bevel-tui then installs, approves and commits again.
    - name: assettransfer
      version: "1"
      external:
        image: ghcr.io/hyperledger/bevel-samples-example:1.0
      init: [InitLedger]
    # To let the peers build the chaincode, replace `external` with this (the Kubernetes nodes then need Docker):
    #   repository:
    #     url: github.com/hyperledger/bevel-samples.git
    #     branch: main
    #     path: examples/supplychain-app/fabric/chaincode_rest_server/chaincode
    #     username: someone
    #     password: {env: GIT_PASSWORD}

gateway:
  type: none                       # everything stays inside the cluster

clusters:
  - name: east
    context: bevel-east

organizations:
  - name: supplychain
    cluster: east
    fabric:
      orderers: 1
      peers: 2
      console: true                # Hyperledger's operations console
  - name: carrier
    cluster: east
    fabric:
      peers: 1
