"""Data types and Jobs for certificate renewal, shared by all platforms."""
