"""compare.py DIR SUITE runs a suite that .ci/suites has unpacked in DIR, in three modes.

A test that passes alone must pass with the module and under "logbraid run", unless known.txt gives the reason.
"""
from __future__ import annotations

import collections
import fnmatch
import json
import os
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HERE = Path(__file__).resolve().parent
MODES = "alone", "module", "run"
AS_UNITTEST = "-p", "no:logging", "-p", "no:warnings", "-o", "python_functions="

# The fewest tests that must pass alone, then the path and further arguments for pytest.
SUITES = {
    "logging": (200, "lib/test/test_logging.py", *AS_UNITTEST),
    "pools": (120, "lib/test/test_concurrent_futures.py", *AS_UNITTEST, "-k", "ProcessPool"),
    "loguru": (1000, "loguru/tests"),
    "structlog": (500, "structlog/tests", "-p", "pytest_asyncio.plugin", "--asyncio-mode=auto",
                  "-k", "not (TestGenericBoundLogger and test_pickle)"),  # it compares two readings of the clock
}


def run(suites: Path, suite: str, mode: str) -> dict[str, str]:
    """Return the outcome of each test."""
    work = suites / "output" / suite / mode
    shutil.rmtree(work, ignore_errors=True)
    work.mkdir(parents=True)
    path, *arguments = SUITES[suite][1:]
    # With -s the tests print to the real stdout and stderr, as a program does.
    command = [sys.executable, str(HERE / "host.py"), suite, mode, "-qs", "--tb=short", "-p", "no:cacheprovider",
               "-c", os.devnull, f"--rootdir={suites}", f"--basetemp={work / 'tmp'}", str(suites / path), *arguments]
    if mode == "run":
        command = ["logbraid", "run", "--", *command]
    modules = [suites / "lib", HERE.parents[1] / "python"] if mode == "module" else [suites / "lib"]
    env = {name: value for name, value in os.environ.items() if not name.startswith(("LOGBRAID_", "NATS_", "PYTEST_"))}
    env.update(PYTHONPATH=os.pathsep.join(map(str, modules)), PYTEST_DISABLE_PLUGIN_AUTOLOAD="1")
    with open(work / "output.txt", "wb") as output:
        code = subprocess.call(["timeout", "-k", "10", "20m", *command], cwd=work, env=env,
                               stdin=subprocess.DEVNULL, stdout=output, stderr=output)
    if code:
        sys.exit(f"{(work / 'output.txt').read_text(errors='replace')[-4000:]}\nfailed: {suite}, {mode}: exit {code}")
    if mode != "alone" and b"the suite begins" not in (work / "logs" / "app.jsonl").read_bytes():
        sys.exit(f"failed: {suite}, {mode}: logbraid has not logged")
    return dict(json.loads((work / "outcomes.json").read_text()))


def known(suite: str, mode: str) -> list[str]:
    lines = [line for line in (HERE / "known.txt").read_text().splitlines() if line and not line.startswith("#")]
    rows = [line.split(" | ") for line in lines]
    return [pattern for of_suite, of_mode, pattern, reason in rows if (of_suite, of_mode) == (suite, mode)]


def main(suites: Path, suite: str) -> int:
    # The pools' tests mostly sleep. The others have short time limits, and get the machine to themselves.
    with ThreadPoolExecutor(len(MODES) if suite == "pools" else 1) as pool:
        results = dict(zip(MODES, pool.map(lambda mode: run(suites, suite, mode), MODES)))
    passing = [test for test, outcome in results["alone"].items() if outcome == "passed"]
    problems = [f"only {len(passing)} tests pass alone"] if len(passing) < SUITES[suite][0] else []
    for mode, outcomes in results.items():
        new = {test for test in passing if outcomes.get(test) != "passed"}
        unlisted = set(new)
        for pattern in known(suite, mode):
            matches = fnmatch.filter(new, pattern)
            unlisted.difference_update(matches)
            if not matches:
                problems.append(f"{mode}: {pattern} no longer fails; remove it from known.txt")
        problems += [f"{mode}: {test}: {outcomes.get(test, 'not run')}" for test in sorted(unlisted)]
        counts = collections.Counter(outcome.partition("\n")[0] for outcome in outcomes.values())
        print(f"{suite}, {mode}: {counts['passed']} passed, {counts['skipped']} skipped, {counts['failed']} failed;"
              f" {len(new)} new, {len(unlisted)} of them not listed")
    for problem in problems:
        print(f"failed: {suite}, {problem}")
    return 1 if problems else 0


if __name__ == "__main__":
    if len(sys.argv) != 3 or sys.argv[2] not in SUITES:
        sys.exit(f"usage: compare.py DIR {'|'.join(SUITES)}")
    sys.exit(main(Path(sys.argv[1]), sys.argv[2]))
