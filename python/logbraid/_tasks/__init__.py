"""logbraid.context, and what the relay knows of its blocks.

A block puts its fields on records and on exceptions. While it is open it is a task in a mapped file, so that the relay
can name it when the process hangs, crashes or is interrupted.
"""
