name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 3 * * *" # with --all

permissions:
  contents: read

jobs:
  quick:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, macos-15]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: "3.11"
      - run: bash .ci/run quick

  stage:
    name: ${{ matrix.stage }}
    strategy:
      fail-fast: false
      matrix:
        stage: [demo, tests, environments, wheel, lint]
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ github.event_name == 'schedule' && 120 || 40 }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: |
            3.13
            3.11
      # Go and micromamba provide the real control planes. Without them, those tests are skipped.
      - uses: actions/setup-go@v7
        with:
          go-version: stable
          cache: false
      - uses: mamba-org/setup-micromamba@v3
      # .ci/run installs these only as root
      - name: Install gateways and name servers
        run: |
          sudo apt-get update
          sudo apt-get install -y --no-install-recommends haproxy jq shellcheck tmux bind9 bind9-dnsutils knot
      # The tests start their own servers, with files in temporary folders, which Ubuntu's profile for named forbids.
      - name: Let the tests start named
        run: |
          sudo systemctl stop named knot haproxy
          if sudo grep --quiet named /sys/kernel/security/apparmor/profiles; then
            sudo apparmor_parser --remove /etc/apparmor.d/usr.sbin.named
          fi
      - run: bash .ci/run ${{ github.event_name == 'schedule' && '--all' || '' }} ${{ matrix.stage }}

  charts:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    env:
      BEVEL_CHARTS: /tmp/bevel
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          fetch-depth: 0
      - uses: actions/setup-python@v7
        with:
          python-version: "3.11"
      - uses: mamba-org/setup-micromamba@v3
      - run: |
          python3 -m venv .venv
          .venv/bin/pip install --quiet --constraint constraints.txt --editable '.[test]'
          python3 -m tests.interop.export.helmfile.binary
      # A test compares these charts with the digests in the same file.
      - name: Download Bevel's charts
        run: |
          mkdir "$BEVEL_CHARTS"
          curl --fail --silent --show-error --location --retry 3 --output /tmp/bevel.tar.gz \
            "$(jq --raw-output '.addresses[0]' bevel_tui/clusters/helm/bevel_release.json)"
          tar --extract --gzip --strip-components 1 --file /tmp/bevel.tar.gz --directory "$BEVEL_CHARTS"
      - name: Print how the manifests change
        if: github.event_name == 'pull_request'
        env:
          BASE: ${{ github.event.pull_request.base.sha }}
        run: .venv/bin/python tools/render_charts.py --check --since "$BASE"
      - run: bash .ci/run charts
      - run: .venv/bin/pytest -q -n auto -m bevel_charts --ignore tests/control_plane
