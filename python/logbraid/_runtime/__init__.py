"""What the module needs from Python and the operating system, as a guest in another program.

It deals with forks, signal handlers, locks, descriptors, imports and the exit. Nothing here knows about records.
"""
