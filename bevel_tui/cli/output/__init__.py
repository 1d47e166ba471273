"""Print the results of commands as text, tables, JSON lines or JUnit. Text that screens share comes from `views`."""
