"""Health checks for a running Fabric network: its components, its channels, and a test transaction.

An endorsement plan does not test chaincode servers, CouchDB or the orderers, and lists a dead peer for about 25
seconds, so each process is queried too. Only `check` and deployments call the chaincodes, because a call to a broken
one can keep a peer from committing for five minutes. A short deadline does not help: with one of 3 s, a Fabric 2.5.16
peer still stops for at least 55 s.
"""
