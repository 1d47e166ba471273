"""Test the links between clusters before new nodes are installed, and hold those nodes while one is blocked.

`link_plan` chooses what to test and what to hold, `link_tester` runs the tests, and `link_step` is the step that
repeats them. `reachability.links` judges the results.
"""
