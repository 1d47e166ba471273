"""What the planner, the patches and the expected objects share about the charts, and bevel-tui's own chart."""
