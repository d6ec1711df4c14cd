"""What setup_logging does about other processes and earlier configuration.

It has the formats in which a spawned child inherits the set-up, and the rules for a fork server and for the root
logger's handlers. It also warns of children and handlers that a new set-up leaves behind.
"""
