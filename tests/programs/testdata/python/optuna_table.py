"""An Optuna search that logs as the manual advises, and a comparison of "logbraid table" with trials_dataframe()."""
from __future__ import annotations

import importlib
import json
import logging
import subprocess
import sys
from typing import Any

import logbraid

optuna = importlib.import_module("optuna")
pandas = importlib.import_module("pandas")
TRIALS = 40


def objective(trial: Any) -> float:
    with logbraid.context(trial=trial.number):
        rate = trial.suggest_float("lr", 1e-5, 1, log=True)
        layers = trial.suggest_int("layers", 1, 8)
        if trial.suggest_categorical("optimizer", ["adam", "sgd"]) == "sgd":
            trial.suggest_float("momentum", 0, 1)
        logging.info("trial begins", extra={"params": trial.params})
        for epoch in range(5):
            logging.info("epoch", extra={"epoch": epoch, "loss": rate / (1 + epoch)})
        if trial.number % 9 == 4:
            logging.error("diverged")
            raise FloatingPointError
        value = float(layers / (1 + rate))
        logging.info("trial ends", extra={"value": value})
        return value


def search(seed: int) -> None:
    logbraid.setup_logging(level="INFO")
    study = optuna.create_study(direction="maximize", sampler=optuna.samplers.RandomSampler(seed))
    study.optimize(objective, n_trials=TRIALS, n_jobs=4, catch=(FloatingPointError,))
    study.trials_dataframe().to_pickle(f"study{seed}.pickle")


def compare(program: str) -> None:
    rows = json.loads(subprocess.check_output([program, "table", "trial", "--json"]))
    wanted = pandas.concat([pandas.read_pickle(f"study{seed}.pickle") for seed in (1, 2)]).to_dict("records")
    assert len(rows) == len(wanted) == 2 * TRIALS, (len(rows), len(wanted))
    for row, trial in zip(rows, wanted):
        want = {name.replace("params_", "params."): None if pandas.isna(value) else value
                for name, value in trial.items() if name == "value" or name.startswith("params_")}
        want.update(trial=trial["number"], logbraid_errors=int(trial["state"] == "FAIL"))
        assert len(want) == 7 and {name: row[name] for name in want} == want, (row, want)


if sys.argv[1] == "search":
    search(int(sys.argv[2]))
else:
    compare(sys.argv[2])
