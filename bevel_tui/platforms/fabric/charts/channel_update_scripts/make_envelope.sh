# shellcheck shell=sh
encode common.Config config.json config.pb
encode common.Config wanted.json wanted.pb
configtxlator compute_update --channel_id "${CHANNEL_NAME}" --original config.pb --updated wanted.pb --output delta.pb
decode common.ConfigUpdate delta.pb delta.json
jq --arg c "${CHANNEL_NAME}" '{payload: {header: {channel_header: {channel_id: $c, type: 2}}, data: {config_update: .}}}' \
  delta.json > envelope.json
encode common.Envelope envelope.json update.pb
