name: Published images

on:
  schedule:
    - cron: "41 4 * * 2"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  deploy:
    strategy:
      fail-fast: false
      matrix:
        ledger: [fabric, besu]
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/checkout@v7
        if: matrix.ledger == 'fabric'
        with:
          repository: hyperledger/fabric-samples
          ref: c9b221e4a940da386cfadc3498a88085298d44be # a later one may need a newer Go than bevel-tui builds with
          path: fabric-samples
          sparse-checkout: asset-transfer-basic/chaincode-go
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: "3.11"
      - uses: actions/setup-go@v7
        with:
          go-version: stable
          cache: false
      - run: go install sigs.k8s.io/kind@v0.33.0
      - run: pip install --constraint constraints.txt .
      - run: bash .ci/published-images ${{ matrix.ledger }} fabric-samples/asset-transfer-basic/chaincode-go
