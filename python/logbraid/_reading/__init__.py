"""logbraid.read and logbraid.read_batches.

The logbraid program does the reading, and this subpackage turns its output into dicts. It needs nothing of the code
that logs.
"""
