# shellcheck shell=sh
# Besu refuses a database with another block 0, so the data of a replaced genesis is moved to a folder of its own.
# Nothing is deleted, and going back to that genesis brings its data back. An interrupted call can be repeated.
select_chain() ( # data folder, identity of the genesis
  cd "$1" || exit
  former=$(cat joined-chain 2>/dev/null)
  if [ -n "$former" ] && [ "$former" != "$2" ]; then
    echo "The genesis was replaced. The previous data is now in $1/chain-$former."
    mkdir -p "chain-$former" && move_chain . "chain-$former" || exit
  fi
  if [ "$former" != "$2" ]; then echo "$2" >joined-chain.new && mv joined-chain.new joined-chain || exit; fi
  move_chain "chain-$2" .
)

move_chain() {
  for entry in database caches DATABASE_METADATA.json txpool.dump; do
    if [ -e "$1/$entry" ]; then mv "$1/$entry" "$2/" || return; fi
  done
}
