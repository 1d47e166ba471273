"123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz" as $digits
| (reduce (split("")[] as $character | $digits | index($character)) as $digit ([];
    reduce .[] as $byte ({bytes: [], carry: $digit};
      ($byte * 58 + .carry) as $sum | {bytes: (.bytes + [$sum % 256]), carry: ($sum / 256 | floor)})
    | .bytes + [.carry | select(. > 0)])) as $bytes
| (range(match("^1*").length) | 0), ($bytes | reverse[])
