"""The resets run once in a forked process, however it was forked, and never in its parent."""
import ctypes
import os

import pytest

from logbraid._runtime import _fork


@pytest.mark.parametrize("in_c", [False, True])
@pytest.mark.parametrize("only_pid", [False, True])
def test_resets_run_once_in_each_generation(in_c, only_pid):
    fork = ctypes.PyDLL(None).fork if in_c else os.fork
    if only_pid:
        _fork.current = b"\0"
    resets = []
    _fork.on_fork(lambda: resets.append(os.getpid()))

    def is_right(generation):
        _fork.check()
        status = generation < 2 and os.waitpid(fork() or os._exit(not is_right(generation + 1)), 0)[1]
        _fork.check()
        return not status and len(set(resets)) == len(resets) == generation

    assert is_right(0)


def test_child_of_a_fork_in_c_survives_under_gevent(script):
    pytest.importorskip("gevent")
    script("""
        from gevent import monkey; monkey.patch_all()
        import ctypes, gevent, logging, os, posix, logbraid
        logbraid.setup_logging(handlers=[logging.NullHandler()])
        child = ctypes.PyDLL(None).fork()
        if not child:
            gevent.reinit()
            with logbraid.context(request=1):
                gevent.idle()
            os._exit(0)
        assert posix.waitpid(child, 0)[1] == 0
    """)
