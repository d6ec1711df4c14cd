"""Programs that log with dir="logs". usage: NAME [ARGUMENT...]

After each logging call that has returned, its id is appended to the file "ledger".
"""
import logging
import multiprocessing
import os
import signal
import subprocess
import sys
import time

import logbraid


def note(id):
    logging.getLogger("job").info("call", extra={"id": str(id)})
    entered(id)


def entered(id):
    with open("ledger", "a") as ledger:
        ledger.write(f"{id}\n")


def until(condition):
    while not condition() and os.getcwd():
        time.sleep(0.005)


def master_pid():
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{pid}/cmdline") as file:
                if f"\0serve\0--dir={os.path.abspath('logs')}\0" in file.read():
                    return int(pid)
        except OSError:
            pass


def kill_master():
    """Return when its last thread, and so its pipes, are gone."""
    def gone():
        try:
            with open(f"/proc/{pid}/stat") as stat:
                return ") Z " in stat.read() and len(os.listdir(f"/proc/{pid}/task")) == 1
        except OSError:
            return True

    pid = master_pid()
    os.kill(pid, signal.SIGKILL)
    until(gone)


def work(worker, go_on):
    for i in range(200):
        note(f"{worker}.{i}")
        if i == 100:
            open(f"halfway-{worker}", "w").close()
            os.read(go_on.fileno(), 1)  # until the parent closes its end, or is gone


def pool(method, victim="nobody"):
    context = multiprocessing.get_context(method)
    with context.Pool(2) as workers:
        workers.map(note, range(100))
    go_on, release = context.Pipe(False)
    os.register_at_fork(after_in_child=release.close)
    children = [context.Process(target=work, args=(worker, go_on)) for worker in "ab"]
    for child in children:
        child.start()
    until(lambda: os.path.exists("halfway-a") and os.path.exists("halfway-b"))
    if victim == "master":
        kill_master()
    elif victim != "nobody":
        os.kill(os.getpid() if victim == "parent" else children[0].pid, signal.SIGKILL)
    release.close()
    note("last")


def study():
    import optuna

    optuna.create_study(study_name="s", storage="sqlite:///s.db")
    scripts = [subprocess.Popen([sys.executable, __file__, "trials"]) for _ in range(4)]
    assert [script.wait() for script in scripts] == [0] * 4


def trials():
    import optuna

    def objective(trial):
        note(trial.number)
        return trial.suggest_float("x", -5, 5) ** 2

    storage = optuna.storages.RDBStorage("sqlite:///s.db", engine_kwargs={"connect_args": {"timeout": 100}})
    optuna.load_study(study_name="s", storage=storage, sampler=optuna.samplers.RandomSampler()).optimize(objective, 10)


def celery():
    import celery
    import celery.signals

    os.mkdir("queue")
    app = celery.Celery("jobs", broker="filesystem://", broker_transport_options={
        "data_folder_in": "queue", "data_folder_out": "queue", "polling_interval": 0.05})
    # No worker_max_tasks_per_child. With this broker a thread forks the replacements, and Celery sometimes hangs:
    # a child inherits the lock of stderr's buffer, or the pool's shutdown waits for a lock of its queue.
    app.conf.update(worker_enable_remote_control=False, worker_prefetch_multiplier=30)

    @app.task(name="bill")
    def bill(i):
        note(i)
        celery.utils.log.get_task_logger("billing").warning("call", extra={"id": f"task{i}"})
        entered(f"task{i}")
        with open("ledger") as ledger:
            if len(ledger.readlines()) == 60:
                try:
                    open("stopping", "x").close()
                    os.kill(main, signal.SIGTERM)
                except FileExistsError:
                    pass

    main = os.getpid()
    for i in range(30):
        bill.delay(i)
    app.worker_main(["worker", "-c2", "-linfo", "--without-gossip", "--without-mingle", "--without-heartbeat"])


def dask():
    from distributed import Client, LocalCluster

    with LocalCluster(n_workers=2, threads_per_worker=2, host="127.0.0.1", scheduler_port=0,
                      dashboard_address="127.0.0.1:0", worker_dashboard_address="127.0.0.1:0") as cluster:
        with Client(cluster) as client:
            client.gather(client.map(note, range(40)))


def kernel(end):
    from jupyter_client import KernelManager

    manager = KernelManager(transport="ipc", ip="kernel")
    manager.kernel_spec.argv[0] = sys.executable
    manager.start_kernel()
    client, shown = manager.client(), []
    client.start_channels()
    client.wait_for_ready(100)
    for cell in ("import jobs, logbraid, logging, multiprocessing; logbraid.setup_logging(dir='logs')",
                 "logbraid.setup_logging(dir='logs'); logging.getLogger('cell').warning('look')",
                 "with multiprocessing.Pool(2) as pool: pool.map(jobs.note, range(12))"):
        reply = client.execute_interactive(cell, output_hook=lambda m: shown.append(m["content"].get("text", "")))
        assert reply["content"]["status"] == "ok", reply
    assert "".join(shown) == "look\n", shown
    manager.shutdown_kernel(now=end == "killed")


def structlog():
    import structlog

    structlog.configure(processors=[structlog.stdlib.ProcessorFormatter.wrap_for_formatter],
                        logger_factory=structlog.stdlib.LoggerFactory())
    console = logging.StreamHandler()
    console.setFormatter(structlog.stdlib.ProcessorFormatter(processor=structlog.processors.JSONRenderer()))
    logging.root.addHandler(console)
    for i in range(20):
        if i == 10:
            logging.root.removeHandler(console)
            structlog.configure(processors=[structlog.processors.JSONRenderer()])
        structlog.get_logger("orders").info("call", id=str(i))
        entered(i)


if __name__ == "__main__":
    if sys.argv[1] not in ("study", "kernel"):
        logbraid.setup_logging(dir="logs")
    globals()[sys.argv[1]](*sys.argv[2:])
