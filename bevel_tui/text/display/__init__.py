"""Styled lines for screens and terminals: state symbols, widths, times and filters."""
