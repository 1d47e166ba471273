"""Types of cluster that the sandbox can imitate, such as a default k3s.

Unlike a fault, an imitation is never undone.
"""
