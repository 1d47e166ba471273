"""Encode and decode the protobuf messages of Fabric's gRPC services."""
