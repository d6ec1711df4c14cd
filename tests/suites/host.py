"""host.py SUITE MODE PYTEST_ARGUMENT... runs a suite in this process, and writes outcomes.json."""
from __future__ import annotations

import importlib
import json
import logging
import sys
from pathlib import Path
from typing import Any


class Outcomes:
    """A pytest plugin."""

    def __init__(self) -> None:
        self.of_tests: dict[str, str] = {}

    def pytest_runtest_logreport(self, report: Any) -> None:
        test = report.nodeid.split("/", 2)[-1]
        if self.of_tests.get(test, "passed") == "passed":  # set-up, call and teardown each report
            self.of_tests[test] = f"failed\n{report.longreprtext}" if report.failed else report.outcome


class LoguruReset:
    """A pytest plugin that resets the levels of logging before each test of loguru."""

    def pytest_runtest_call(self) -> None:
        for name in "", *logging.root.manager.loggerDict:  # tests leave them at DEBUG, which enables captured calls
            logging.getLogger(name).setLevel(logging.NOTSET if name else logging.INFO)


def main(suite: str, mode: str, *arguments: str) -> int:
    import pytest  # not at the top, which each spawned child runs

    libraries = [suite] if suite in ("loguru", "structlog") else []
    for name in libraries:
        importlib.import_module(name)  # the installed one, in every mode
    outcomes = Outcomes()
    plugins: list[object] = [outcomes]
    if mode == "module":
        import logbraid

        logbraid.setup_logging(dir="logs", capture=libraries)
        if suite == "loguru":
            plugins.append(LoguruReset())
    logging.root.warning("the suite begins")
    result = Path("outcomes.json").resolve()
    code = pytest.main(list(arguments), plugins)
    result.write_text(json.dumps(outcomes.of_tests))
    return 0 if code == pytest.ExitCode.TESTS_FAILED else code


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
