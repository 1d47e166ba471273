"""The rows and lines that describe running networks on the dashboard and the start screen."""
