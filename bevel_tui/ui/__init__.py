"""The Textual user interface. It is built on `api`, events and `views`, and never calls a cluster directly."""
