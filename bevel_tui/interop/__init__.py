"""Work with other tools: import Bevel's network.yaml, export to GitOps tools, and adopt what others deployed."""
