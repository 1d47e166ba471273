"""What a chaincode definition consists of: policy, collections, sequence, and the version of a source folder."""
