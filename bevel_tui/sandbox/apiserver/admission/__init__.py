"""Defaulting, validation and admission control, which the API server applies before it stores an object."""
