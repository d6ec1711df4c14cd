"""The exit status that the module learns must be the real one, or else 0. SystemExit must behave as it does alone."""
from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

import logbraid

START = """
import atexit, sys
from logbraid._runtime import _exit_status
atexit.register(lambda: print(_exit_status.status()))
"""
WATCH = "_exit_status.watch()\n"


def run(source: str, python: str = sys.executable, **environment: str) -> subprocess.CompletedProcess[str]:
    Path("main.py").write_text(source)
    return subprocess.run([python, "main.py"], capture_output=True, text=True, env={**os.environ, **environment})


def statuses(ending: str, python: str = sys.executable, **environment: str) -> tuple[int, int]:
    """Return a program's real status, and the one that the module has at the exit."""
    done = run(START + WATCH + ending, python, **environment)
    return done.returncode, int(done.stdout)


@pytest.mark.parametrize("module, variable", [
    ("django.utils.autoreload", "RUN_MAIN"), ("werkzeug._reloader", "WERKZEUG_RUN_MAIN"),
])
def test_reload_of_a_development_server_is_no_failure(module: str, variable: str) -> None:
    server = f"sys.modules[{module!r}] = sys\n"
    assert statuses(server + "sys.exit(3)", **{variable: "true"}) == (3, 0)
    assert statuses(server + "sys.exit(1)", **{variable: "true"}) == (1, 1)
    assert statuses(server + "sys.exit(3)") == (3, 3)
    assert statuses("sys.exit(3)", **{variable: "true"}) == (3, 3), "a script that the server starts has the variable"


CAUGHT = "try: sys.exit(3)\nexcept SystemExit as error: "


@pytest.mark.parametrize("ending", [
    CAUGHT + "raise SystemExit(0)",
    CAUGHT + "error.code = 0; raise",
    "def main():\n try:\n  try: sys.exit(3)\n  except SystemExit: raise SystemExit(0)\n finally: pass\nmain()",
    "def done(): raise SystemExit\n" + CAUGHT + "done()",
    CAUGHT + "kept = error",
    "import threading; threading.Timer(0, sys.exit, [3]).start()",
    "atexit.register(sys.exit, 3)",
])
def test_success_is_no_failure(ending: str) -> None:
    assert statuses(ending) == (0, 0)


@pytest.mark.parametrize("ending", [
    "raise SystemExit(sys.exit(3))",
    "try: sys.exit(3)\nexcept KeyboardInterrupt: pass",
    "try: sys.exit(3)\nfinally: pass",
    "try: sys.exit(3)\nexcept SystemExit: raise",
    "try: sys.exit(1)\nexcept SystemExit: sys.exit(3)",
])
def test_status_is_known(ending: str) -> None:
    assert statuses(ending) == (3, 3)


@pytest.mark.parametrize("ending", [
    "raise SystemExit(3)",
    "import asyncio\nasync def main(): sys.exit(3)\nasyncio.run(main())",
    "import contextlib\n@contextlib.contextmanager\ndef block(): yield\nwith block(): sys.exit(3)",
    "try: sys.exit(1)\nexcept SystemExit: raise SystemExit(3)",
])
def test_status_is_known_in_any_spelling(ending: str) -> None:
    assert statuses(ending) == (3, 3)


def test_only_a_set_up_with_a_log_replaces_the_attribute(logged: list[object]) -> None:
    source = """
import logbraid
print(type(vars(SystemExit)["code"]).__name__)
logbraid.setup_logging()
print(type(vars(SystemExit)["code"]).__name__)
"""
    assert run(source).stdout.split() == ["member_descriptor"] * 2
    plain = vars(SystemExit)["code"]
    logbraid.setup_logging()
    assert vars(SystemExit)["code"] is not plain


@pytest.mark.parametrize("surprise", [
    pytest.param("sys.version_info = 3, 99, 0; reload(_exit_status)", id="a later version"),
    pytest.param("sys.version += ' free-threading build'; reload(_exit_status)", id="free threading"),
    pytest.param("gc.get_referents = lambda view: []", id="no dict behind the view"),
    pytest.param("gc.get_referents = lambda view: [dict(view)]", id="a copy of the dict"),
    pytest.param("gc.get_referents = lambda view: 1 / 0", id="the dict is refused"),
    pytest.param("SystemExit().code; sys._clear_internal_caches = int", id="the cache stays"),
    pytest.param("_exit_status._code._getframe = None", id="reading fails"),
])
def test_failed_check_changes_nothing(surprise: str) -> None:
    done = run(f"""
import gc
from importlib import reload
plain = vars(SystemExit)["code"]
{START}
{surprise}
{WATCH}
assert vars(SystemExit)["code"] is plain and SystemExit(5).code == 5
raise SystemExit(3)
""")
    assert (done.returncode, done.stdout, done.stderr) == (3, "0\n", "")


# Each line of output must be the same with and without the module.
USES = """
import copy, dataclasses, inspect, pickle, pydoc, traceback
from unittest import mock

def show(*uses):
    for use in uses:
        try:
            print(repr(use()))
        except Exception as error:
            print(repr(error))

def state(error): return type(error).__name__, error.code, error.args, vars(error), str(error)

class Plain(SystemExit): pass
class Fixed(SystemExit): code = 7
class Slots(SystemExit): __slots__ = ("code",)
class Mixed(Exception, SystemExit): pass
class Computed(SystemExit):
    code = property(lambda self: (super(Computed, self).code or 0) + 1)
class Assigned(SystemExit):
    def __init__(self, *args): self.code = len(args)

def data_class():
    @dataclasses.dataclass
    class Stop(SystemExit):
        code: int
        reason: str
    return state(Stop(2, "no input")), str(inspect.signature(Stop))

def changed(error):
    error.code = [8]
    before = state(error)
    del error.code
    return before, state(error)

def patched(error):
    with mock.patch.object(error, "code", 9): inside = state(error)
    return inside, state(error)

def caught(*args):
    try: sys.exit(*args)
    except SystemExit as error:  # before Python 3.11, the wrapper of sys.exit cannot leave out its frame
        return state(error), error.__context__, sys.version_info >= (3, 11) and traceback.format_exc()

def hot(): return sum(SystemExit(1).code for _ in range(2000))  # enough for the interpreter to specialize it

class Late:
    def __del__(self, hot=hot, write=os.write): write(1, b"%d" % hot())
late = Late()

for kind in SystemExit, Plain, Fixed, Slots, Mixed, Computed, Assigned:
    for args in (), (3,), ("reason",), (1, 2):
        for use in (lambda e: e, copy.copy, copy.deepcopy, lambda e: pickle.loads(pickle.dumps(e))):
            show(lambda: state(use(kind(*args))))
        show(lambda: changed(kind(*args)), lambda: patched(kind(*args)), lambda: pickle.dumps(kind(*args)))
show(data_class, hot, caught, lambda: caught(3), lambda: caught("reason"), lambda: caught(1, 2))
show(lambda: SystemExit.code, lambda: Plain.code, lambda: SystemExit.code.__doc__, lambda: dir(SystemExit))
show(lambda: setattr(SystemExit, "code", 1), lambda: pickle.loads(pickle.dumps(sys.exit)) is sys.exit)
show(lambda: pydoc.render_doc(SystemExit))
raise Assigned(1, 2, 3)
"""


def interpreters() -> list[str]:
    """Return this Python, and each supported one under pyenv."""
    versions = Path(os.environ.get("PYENV_ROOT") or Path.home() / ".pyenv", "versions")
    found = [path for minor in range(7, 15) for path in versions.glob(f"3.{minor}.*[0-9]/bin/python3")]
    return [sys.executable, *map(str, found)]


@pytest.mark.parametrize("python", interpreters())
def test_system_exit_behaves_as_it_does_alone(python: str) -> None:
    alone = run("import os, sys\n" + USES, python)
    watched = run("import os, sys; from logbraid._runtime import _exit_status; " + WATCH + USES, python)
    assert (alone.returncode, alone.stderr) == (3, "")
    assert (watched.returncode, watched.stderr) == (3, "")
    assert watched.stdout.splitlines() == alone.stdout.splitlines()


@pytest.mark.parametrize("python", interpreters())
def test_status_is_known_in_each_version(python: str) -> None:
    assert statuses("sys.exit(3)", python) == (3, 3)
    assert statuses(CAUGHT + "raise SystemExit(error.code + 1)", python) == (4, 4)


# Each is run before the import of logbraid.
FREE_THREADED = "import sys; sys.version += ' free-threading build'\n"
LATER_VERSION = pytest.param(
    "import asyncio, sys, typing; sys.version_info = 3, 99, 0\n",
    marks=pytest.mark.skipif(sys.version_info < (3, 11), reason="the module would use what this Python lacks"))
IMPORT_IN_THREAD = "import threading; t = threading.Thread(target=__import__, args=['logbraid']); t.start(); t.join()\n"


@pytest.mark.parametrize("before", [FREE_THREADED, LATER_VERSION, IMPORT_IN_THREAD])
@pytest.mark.parametrize("ending, status", [
    ("sys.exit(3)", 3),
    ("exit(3)", 3),
    ("sys.exit('reason')", 1),
    ("try: sys.exit(3)\nfinally: pass", 3),
    (CAUGHT + "pass", 0),
    (CAUGHT + "sys.exit()", 0),
    (CAUGHT + "kept = error", 0),
    ("import threading; threading.Timer(0, sys.exit, [3]).start()", 0),
    ("atexit.register(sys.exit, 3)", 0),
])
def test_call_of_exit_is_known_without_the_attribute(before: str, ending: str, status: int) -> None:
    done = run(before + START + WATCH + ending)
    assert (done.returncode, int(done.stdout)) == (status, status)


@pytest.mark.parametrize("python", interpreters())
def test_call_of_exit_behaves_as_it_does_alone_without_the_attribute(python: str) -> None:
    source = """
import copy, pickle
try: sys.exit(3)
except SystemExit as error:
    print(type(vars(SystemExit)["code"]), type(error), vars(error))
    error.reason = "no input"
    for each in error, copy.copy(error), copy.deepcopy(error), pickle.loads(pickle.dumps(error)):
        print(each.code, each.args, vars(each), b"logbraid" in pickle.dumps(each))
    raise
"""
    alone = run("import sys" + source, python)
    watched = run(FREE_THREADED + START + WATCH + source, python)
    assert (watched.returncode, watched.stdout, watched.stderr) == (3, alone.stdout + "3\n", "")


@pytest.mark.parametrize("python", interpreters())
def test_subinterpreter_leaves_the_status_to_the_main_one(python: str) -> None:
    if run("import _testcapi", python).returncode:
        pytest.skip("needs _testcapi")
    inner = f"import sys\nfrom logbraid._runtime import _exit_status\n{WATCH}{CAUGHT}assert error.code == 3"
    visit = f"_testcapi.run_in_subinterp({inner!r})\n"
    done = run(f"import _testcapi\n{START}{visit}{WATCH}{visit}sys.exit(4)", python)
    assert (done.returncode, done.stdout, done.stderr) == (4, "4\n", "")
