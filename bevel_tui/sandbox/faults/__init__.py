"""Named faults that users and tests can inject into simulated clusters to practise and test diagnosis."""
