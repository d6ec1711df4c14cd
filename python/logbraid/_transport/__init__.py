"""The way from this process to the relay, and to the console.

It starts the logbraid program if the job has none, and writes records into a pipe to it. The relay's levels come back
this way, and the module's own notices go to stderr.
"""
