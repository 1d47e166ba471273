# shellcheck shell=sh
set -u
for task in "$@"; do
  set -f; IFS=' '; set -- $task # number secret key hash data
  key=/keys/$2/$3
  # Corda's database: the entry is the base64 of PEM
  grep -q BEGIN "$key" 2>/dev/null || { tr -d '\n' <"$key" | openssl base64 -d -A >/tmp/key 2>/dev/null; key=/tmp/key; }
  if signature=$(printf %s "$5" | openssl base64 -d -A | openssl dgst "-$4" -sign "$key" 2>/tmp/error | openssl base64 -A) &&
    [ -n "$signature" ]; then echo "bevel-tui: signature $1 $signature"
  else echo "bevel-tui: refused $1 $(tail -n 1 /tmp/error)"; fi
done
echo 'bevel-tui: end'
