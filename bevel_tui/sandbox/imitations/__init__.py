"""Kinds of clusters that the sandbox can imitate, such as a default k3s. Unlike a fault, an imitation is not undone."""
