"""Only a thread that holds a handler's lock may return before its write is done."""
import logging
import threading

import pytest

from logbraid._runtime import _locks


@pytest.mark.parametrize("raises", [False, True])
def test_holder_runs_the_calls_of_a_thread_in_a_handler_in_order(raises):
    lock = _locks.WriteLock()
    written = []

    class Writing(logging.Handler):
        def emit(self, record):
            lock.call(written.append, 1)
            lock.call(written.append, 2)

    def interrupted():
        thread = threading.Thread(target=Writing().emit, args=(None,))
        thread.start()
        thread.join()
        written.append(0)
        if raises:
            raise KeyboardInterrupt

    try:
        lock.call(interrupted)
    except KeyboardInterrupt:
        pass
    assert written == [0, 1, 2]


def test_other_threads_write_for_themselves():
    _locks._TIMEOUT = 0
    lock = _locks.WriteLock()
    writers = []
    thread = threading.Thread(target=lock.call, args=(lambda: writers.append(threading.current_thread()) or True,))
    lock.call(lambda: thread.start() or thread.join(0.01))
    thread.join()
    assert writers == [thread]
