"""A program as users wrote it against 0.4.0. It reads the log of orders.py."""
import logbraid

print(sorted((r["level"], r["msg"], r.get("id", -1)) for r in logbraid.read("logs", filter="logger=orders")))
for _ in range(2):
    for record in logbraid.read(filter="logger=orders and level>=error", durable="first"):
        print("left at", record["msg"])
        break
for _ in range(2):
    print(len(list(logbraid.read(filter="logger=orders", durable="all"))), "new")
for arguments in {"dir": "nowhere"}, {"filter": "(level"}:
    try:
        list(logbraid.read(**arguments))
    except (OSError, ValueError) as error:
        print(arguments, "raises", "OSError" if isinstance(error, OSError) else "ValueError")
