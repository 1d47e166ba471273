"""Read Fabric's blocks, deploy and call chaincodes, and write the files for applications, tools and partners.

Blocks are read in a pod, because the administrator's key must not leave its cluster. The client for a peer's Gateway
service is in `fabric.queries`, because the core uses it too.
"""
