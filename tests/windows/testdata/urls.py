"""Has logbraid write to the console, and ends with an exception."""
import logging

import logbraid

with logbraid.setup_logging(dir="logs", handlers=["json://logs/app.jsonl", "console://stdout"]):
    logging.info("shown")
raise KeyError("the end")
