"""Logs how a process has ended.

That is an uncaught exception or the reason of sys.exit in this process, and the death of a child of multiprocessing.
The exit status is observed by _runtime/_exit_status.py, and announced to the relay by _transport/_pipe.py.
"""
