"""Measures how strong the tests are: which branches each test takes, and which planted bugs it catches.

Both need Python 3.14, which reports each branch once and then runs at full speed. In an environment with the extra `dev`:

    python -m tools.strength.measure -n auto -m 'not repeated'   # the arguments are pytest's
    python -m tools.strength.report                              # branch coverage, and the costly tests that add none
    python -m pytest -p tools.strength.plant_bugs --bugs 30      # see that module for its options

The measurements are kept in the environment's folder. Measuring a test again replaces its result, and a change to the
source outdates the results for that file.
"""
