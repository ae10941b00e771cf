"""Seeded stories on real clusters, and their three judges: see README.md."""
