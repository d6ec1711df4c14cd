"""Leaves durable reads early, and prints where the next one resumes."""
import logging

import logbraid

with logbraid.setup_logging(dir="logs"):
    for n in range(1, 21):
        logging.info("row", extra={"n": n})
print(len(list(logbraid.read(filter="msg=row"))))
for follow in False, True:
    for stop in 10, 20, 20:
        seen = []
        for record in logbraid.read(filter="msg=row", follow=follow, durable=f"follow-{follow}"):
            seen.append(record["n"])
            if record["n"] == stop:
                break
        print(seen[0])
