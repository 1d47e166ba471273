# common.Block as configtxlator prints it -> lines for ledger_blocks.py
def cut($n): if length > $n then .[:$n] + "…" else . end;
def few($n): if length > $n then .[:$n] + ["… \(length - $n) more"] else . end;
def versions: [paths(type == "object" and has("version")) as $path
  | {key: [$path[] | select(. != "groups" and . != "values" and . != "policies")] | join("/"), value: getpath($path).version}]
  | from_entries;
def keys_of($field; $chaincode): [.ns_rwset[]? | .namespace as $name | select($name != "_lifecycle" or $chaincode == $name)
  | .rwset[$field][]? | "\($name)/\(.key | cut(100))"] | few(20);
def transaction: .payload as {header: {channel_header: $header, signature_header: $signature}, data: $data}
  | {id: $header.tx_id, time: $header.timestamp, type: $header.type, creator: $signature.creator}
  + if $data.actions then $data.actions[0].payload as {chaincode_proposal_payload: $call, action: $action}
      | $action.proposal_response_payload.extension as {results: $results, chaincode_id: $chaincode, events: $event, response: $response}
      | {chaincode: $chaincode.name, version: $chaincode.version,
         arguments: [$call.input.chaincode_spec.input.args[]? | cut(120)] | few(8),
         endorsers: [$action.endorsements[]?.endorser],
         read: $results | keys_of("reads"; $chaincode.name), written: $results | keys_of("writes"; $chaincode.name),
         private: [$results.ns_rwset[]? | .namespace as $name | .collection_hashed_rwset[]? | "\($name)/\(.collection_name)"] | few(8),
         event: $event.event_name, message: ($response.message // "" | cut(200))}
    elif $data.last_update.payload then $data.last_update.payload as {header: {signature_header: $sender}, data: $update}
      | ($update.config_update.read_set | versions) as $before
      | {creator: $sender.creator, signers: [$update.signatures[]?.signature_header.creator.mspid],
         changed: [$update.config_update.write_set | versions | to_entries[] | select($before[.key] != .value) | .key] | few(20)}
      # an update doesn't name the member that it removes
      | if .changed | index(["Application"]) then .remaining = ($data.config.channel_group.groups.Application.groups // {} | keys) else . end
    elif $data.config then {members: [$data.config.channel_group.groups.Application.groups // {} | keys[]]}
    else {} end;
.header as $header | .metadata.metadata as $metadata | .data.data as $all
| range(0; [$all | length, 1] | max; $size) as $start
| [$all[$start:$start + $size][] | transaction] as $part
| ([$part[] | .creator, .endorsers[]?] | unique) as $identities
| {channel: $channel, node: env.CORE_PEER_ADDRESS, number: $header.number, previous: $header.previous_hash, data: $header.data_hash,
   orderer: $metadata[0], codes: $metadata[2], count: $all | length, start: $start, identities: $identities,
   transactions: [$part[] | .creator as $creator | .creator = ($identities | index([$creator]))
     | if .endorsers then .endorsers |= map(. as $endorser | $identities | index([$endorser])) else . end]}
