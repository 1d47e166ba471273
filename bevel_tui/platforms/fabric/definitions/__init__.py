"""The parts of a chaincode definition: its policy, collections, sequence number, and the version of its source."""
