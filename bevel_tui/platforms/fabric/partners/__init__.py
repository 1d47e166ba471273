"""Outside organizations, which join the channels but run their peers with other tools."""
