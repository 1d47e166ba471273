"""The dashboard, which shows problems across all clusters of a network, with their causes and fixes."""
