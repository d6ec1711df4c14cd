"""Makes records of calls that do not go through logging.

capture= turns this on for loguru, structlog and warnings. Each library still does what it does alone, and its records
pass the program's record factory and masks.
"""
