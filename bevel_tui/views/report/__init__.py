"""Build a run's report from its events, as JSON (`facts`), Markdown or HTML. `saved_runs` stores the reports."""
