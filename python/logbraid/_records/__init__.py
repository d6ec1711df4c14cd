"""A LogRecord as JSON for the relay, and as text for a mask.

Any value gives valid JSON. Nothing here knows where a record goes.
"""
