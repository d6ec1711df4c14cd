"""Keeps what the program's filters and formatters hide out of the log.

It finds these masks, runs them on a copy of each record, and passes them on to spawned children. Begin with _masks.py.
"""
