"""The logging.Handler objects of handlers=.

They run in the main process. Its listener receives the records of all children over a socket, as a QueueListener
would over a queue. If the program passes a queue of its own, that is read too.
"""
