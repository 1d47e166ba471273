"""Work out whose peers a chaincode needs, and which peers store its private data."""
