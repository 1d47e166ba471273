"""Addresses of gateways and their DNS records. They are steps of the plan, because nodes reach their peers by name."""
