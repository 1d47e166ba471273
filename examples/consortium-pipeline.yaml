# A GitHub Actions workflow for one operator of a consortium. See docs/partners.md.
#
# The repository holds this operator's copy of the preset, trade.yaml, and a requirements.txt that pins bevel-tui.
# Secrets: KUBECONFIG for the operator's cluster, and EXCHANGE_KEY, an SSH key that may push to the exchange.
# Variable: EXCHANGE_HOST_KEY, the line for the exchange's server in known_hosts.
name: deploy

on:
  push:
    branches: [main]
  schedule:
    - cron: "17 * * * *" # continues a change as soon as the other operators have done their part

concurrency: deploy

jobs:
  deploy:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
        with:
          python-version: "3.12"
      - run: pip install --requirement requirements.txt
      - name: Deploy our part
        env:
          KUBECONFIG_TEXT: ${{ secrets.KUBECONFIG }}
          EXCHANGE_KEY: ${{ secrets.EXCHANGE_KEY }}
          EXCHANGE_HOST_KEY: ${{ vars.EXCHANGE_HOST_KEY }}
        run: |
          access=$(mktemp -d)
          trap 'rm -rf "$access"' EXIT
          (umask 077 && printenv KUBECONFIG_TEXT >"$access/kubeconfig" && printenv EXCHANGE_KEY >"$access/key")
          printenv EXCHANGE_HOST_KEY >"$access/known_hosts"
          export KUBECONFIG="$access/kubeconfig"
          export GIT_SSH_COMMAND="ssh -i $access/key -o UserKnownHostsFile=$access/known_hosts"

          status=0
          bevel-tui deploy trade.yaml --as carrier --context west=carrier-prod --yes || status=$?
          if [ "$status" = 8 ]; then
            echo "::notice::Our part is done, and the deployment waits for other operators."
          else
            exit "$status"
          fi
