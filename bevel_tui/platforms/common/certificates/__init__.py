"""Data types and Jobs for issuing, extending and revoking certificates, which both `deploy` and `renew` need."""
