"""Finds out from a formatter's output which words and fields it hides.

A probe is an extra call of the program's formatter, with a changed copy of a record. Begin with _twin.py.
"""
