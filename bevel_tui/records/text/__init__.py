"""Text that people write: its files, its YAML, and messages about its mistakes."""
