"""The code that executes a plan's steps, with one module for each kind of step.

Helm installs releases, but bevel-tui does the waiting. It watches the release's objects, so it can show why one is
stuck. The step fails if the problem requires manual intervention.
"""
