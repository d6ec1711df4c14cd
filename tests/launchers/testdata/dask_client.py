"""Runs one trial of task.py on each of three Dask workers, and shuts them down."""
from distributed import Client


def trial():
    import task

    task.run()


with Client(scheduler_file="dask.json", timeout=120) as client:
    client.wait_for_workers(3)
    workers = client.scheduler_info()["workers"]
    client.gather([client.submit(trial, workers=[worker], pure=False) for worker in workers])
    client.shutdown()
