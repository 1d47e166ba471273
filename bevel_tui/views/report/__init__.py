"""The report of a run, made from its events: JSON (`facts`), Markdown, and an HTML page. `saved_runs` stores them."""
