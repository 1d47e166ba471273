"""Read an Indy pool's transactions, and write the files with which applications connect."""
