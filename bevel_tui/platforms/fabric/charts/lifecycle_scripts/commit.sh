# shellcheck shell=sh
# shellcheck disable=SC2086 # the options are split at their blanks
# are_enough MSPS: succeeds if these organizations may commit, and can then endorse without the others. A policy that
# not even all RUNNERS satisfy is no reason to wait.
are_enough() {
  [ true = "$(jq --arg signers "$1" --arg runners "$RUNNERS" --arg partners "$PARTNERS" --argjson own "${ENDORSEMENT_RULE:-null}" --argjson collections "${COLLECTION_RULE:-null}" '
    def words: split(" ") | map(select(. != ""));
    def is_met($msps):
      if type == "object" then ([.parts[] | select(is_met($msps))] | length) >= .needed
      else . as $msp | any($msps[]; . == $msp) end;
    def signature_rule($identities):
      if .n_out_of then {needed: .n_out_of.n, parts: [.n_out_of.rules[] | signature_rule($identities)]}
      else $identities[.signed_by // 0].principal
        | if (.role // "MEMBER") == "MEMBER" or .role == "PEER" then .msp_identifier // .mspid else null end end;
    def channel_rule($name):
      [.groups[].values.MSP.value.config.name] as $members | .policies[$name].policy.value as $policy
      | if $policy.identities then $policy.rule | signature_rule($policy.identities)
        else {parts: $members, needed: ({ANY: 1, ALL: ($members | length)}[$policy.rule // "MAJORITY"] // (($members | length) / 2 | floor) + 1)} end;
    ($signers | words) as $signers | ($runners | words) as $runners | ($partners | words) as $partners
    | (channel_rule("LifecycleEndorsement") | is_met($signers))
      and ($collections == null or ($collections | is_met($runners - ($runners - $signers) + $partners)))
      and ($own // channel_rule("Endorsement")
        | is_met($runners - ($runners - $signers) + $partners) or (is_met($runners + $partners) | not))
  ' "$WORK/application.json")" ]
}

commit() { with_definition commit --sequence "$NEXT_SEQUENCE" "$@"; }

# Commits if that is possible now. Otherwise, it fails with the reason in OBSTACLE.
try_commit() {
  if ! are_enough "$APPROVERS"; then
    missing=""
    for msp in $ENDORSING_ORG_NAMES; do has_word "$APPROVERS" "$msp" || missing="${missing:+$missing, }$msp"; done
    OBSTACLE="Version $CHAINCODE_VERSION of $CHAINCODE_NAME needs more approvals on channel $CHANNEL_NAME. Not approved by: ${missing:-other members}."
    return 1
  fi
  select_endorsers commit
  OBSTACLE="Too few peers endorse the commit of $CHAINCODE_NAME.$REFUSALS"
  are_enough "$ENDORSERS" || return 1
  commit $PEER_OPTIONS >"$WORK/commit.log" 2>&1 && return
  # Another operator may have been faster.
  sleep 3
  is_committed || { cat "$WORK/commit.log"; exit 1; }
}

round=0
until is_committed; do
  if ! APPROVERS=$(list_approvers "$NEXT_SEQUENCE"); then
    asked=$CURRENT_SEQUENCE
    read_committed
    [ "$CURRENT_SEQUENCE" != "$asked" ] || exit 1
    continue
  fi
  if ! has_word "$APPROVERS" "$CORE_PEER_LOCALMSPID"; then
    [ "$PROPOSES" = true ] || { report_outdated; exit 0; }
    fail "another definition of $CHAINCODE_NAME, with version $CURRENT_VERSION, was committed on channel $CHANNEL_NAME after this one was approved"
  fi
  [ $((round % 20)) != 0 ] || read_channel
  round=$((round + 1))
  try_commit && continue
  [ "$AWAITS_OTHERS" = true ] || [ "$round" -lt 20 ] || fail "$OBSTACLE"
  # A run only ends for missing approvals when a new line shows that they are still missing.
  case "$AWAITS_OTHERS $OBSTACLE" in
    "true Version "*) say "Attempt $round: $OBSTACLE" ;;
    *) say "$OBSTACLE" ;;
  esac
  sleep 3
done
wait_for_own_peers
echo "Version $CHAINCODE_VERSION of $CHAINCODE_NAME is committed on channel $CHANNEL_NAME as sequence $CURRENT_SEQUENCE."
