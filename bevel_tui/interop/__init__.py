"""Work with other tools: import Bevel's network.yaml, export to GitOps tools, and adopt what others deployed.

The core never imports this part. The code that converts a ledger's own settings is in `platforms/LEDGER/interop`.

`Platform.existing_releases` stays in the core, because every plan of an adopted organization needs it.
"""
