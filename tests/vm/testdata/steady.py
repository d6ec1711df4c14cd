"""The Python twin of steady/main.go. With "module" it logs through the module, and with "print" it prints JSON."""
import json
import logging
import sys
import time

use_module = sys.argv[1] == "module"
if use_module:
    import logbraid

    logbraid.setup_logging(dir="logs")

logged = 0
for line in sys.stdin:
    while logged < int(line):
        logged += 1
        fields = {"step": logged, "pad": "x" * 8000}
        if use_module:
            logging.info("step", extra=fields)
        else:
            print(json.dumps({"msg": "step", **fields}), flush=True)
        time.sleep(0.02)
    print("logged", logged, flush=True)
