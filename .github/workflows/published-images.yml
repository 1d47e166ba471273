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
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/checkout@v4
        if: matrix.ledger == 'fabric'
        with:
          repository: hyperledger/fabric-samples
          path: fabric-samples
          sparse-checkout: asset-transfer-basic/chaincode-go
          persist-credentials: false
      - uses: actions/setup-python@v5
        with:
          python-version: "3.11"
      - uses: actions/setup-go@v5
        with:
          go-version: stable
          cache: false
      - run: go install sigs.k8s.io/kind@v0.33.0
      - run: pip install --constraint constraints.txt .
      - run: bash .ci/published-images ${{ matrix.ledger }} fabric-samples/asset-transfer-basic/chaincode-go
