"""Entry point for ``python -m bevel_tui``, which is equivalent to the console script."""

from bevel_tui.launch import main

main()
