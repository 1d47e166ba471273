"""What only `renew` needs from all ledgers. What a deployment needs too is in `common.certificates`."""
