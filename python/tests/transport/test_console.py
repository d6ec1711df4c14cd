import pytest


@pytest.mark.parametrize("console", [
    "colorama.init()",
    "colorama.init(); logging.basicConfig(format='%(message)s')",
    "colorama.init(); colorama.init(autoreset=True); logging.basicConfig(format='%(message)s')",
    "colorama.init(); log.addHandler(logging.StreamHandler()); log.propagate = False; colorama.init()",
    "logging.basicConfig(stream=colorama.AnsiToWin32(sys.stderr), format='%(message)s')",
])
def test_colorama_console_is_shown_and_not_logged(script, console):
    """The test plays the wrapper, which logs what is written to stderr, and only shows a frame of text."""
    pytest.importorskip("colorama")
    done = script(f"""
        import colorama, logbraid, logging, sys
        from logbraid._transport import _console, _pipe, _relay

        log = logging.getLogger("orders")
        {console}
        logbraid.setup_logging(keep_handlers=True)
        records, shown = [], []
        _relay.WRAPPER, _console.PASSED_ON = "wrapper", True
        _pipe.wrapped = _pipe.wants_relay = lambda: True
        _pipe.send = lambda data, kind, pid=None: (shown if kind else records).append(data) or True
        log.error(colorama.Fore.RED + "order failed")
        print("printed", file=sys.stderr)
        print(len(records), b"".join(shown).decode(), end="")
    """)
    assert done.stderr == "printed\n"
    assert done.stdout.startswith("1 ") and done.stdout.endswith(" order failed\n")


@pytest.mark.parametrize("console", [
    "colorama.init()",
    "plain = logging.Handler.handle; logging.Handler.handle = lambda *args: plain(*args)",
])
def test_unprintable_message_does_not_end_the_program(script, console):
    pytest.importorskip("colorama")
    done = script(f"""
        import colorama, logbraid, logging
        from logbraid._transport import _pipe, _relay

        class Unprintable:
            def __str__(self):
                raise ValueError

        {console}
        logging.basicConfig()
        logbraid.setup_logging(keep_handlers=True)
        records = []
        _relay.WRAPPER = "wrapper"
        _pipe.wrapped = _pipe.wants_relay = lambda: True
        _pipe.send = lambda data, kind, pid=None: records.append(data) or True
        logging.error(Unprintable())
        print(b"".join(records).decode())
    """)
    assert "<unprintable Unprintable>" in done.stdout


PATCH_HANDLE = "plain = logging.Handler.handle; logging.Handler.handle = lambda *args: plain(*args)"


def run_with_console(script, before, handler, calls):
    """Run calls with a console handler. The records and the shown text go to stdout."""
    return script(f"""
        import colorama, io, logbraid, logging, sys
        from logbraid._transport import _console, _pipe, _relay

        class Alerting(logging.StreamHandler):
            def emit(self, record):
                super().emit(record)
                if record.levelno == logging.ERROR:
                    logging.getLogger("audit").warning("alerted: %s", record.getMessage())

        class Printing(logging.StreamHandler):
            def emit(self, record):
                print(self.format(record))

        {before}
        logging.root.addHandler({handler})
        logbraid.setup_logging(keep_handlers=True)
        records, shown = [], []
        _relay.WRAPPER, _console.PASSED_ON = "wrapper", True
        _pipe.wrapped = _pipe.wants_relay = lambda: True
        _pipe.send = lambda data, kind, pid=None: (shown if kind else records).append(data) or True
        {calls}
        print(len(records), b"".join(shown).decode(), end="")
    """)


@pytest.mark.parametrize("before, stream", [
    ("", "sys.stderr"),
    ("colorama.init()", "sys.stderr"),
    (PATCH_HANDLE, "sys.stderr"),
    (PATCH_HANDLE, "io.TextIOWrapper(sys.stderr.buffer)"),
])
def test_what_a_console_handler_logs_is_logged(script, before, stream):
    pytest.importorskip("colorama")
    done = run_with_console(script, before, f"Alerting({stream})", "logging.error('disk full')")
    assert (done.stdout, done.stderr) == ("2 disk full\nalerted: disk full\n", "")


def test_logging_error_of_a_plain_console_handler_is_logged(script):
    pytest.importorskip("colorama")
    calls = "logging.warning('%d', 'x'); logging.error('next')"
    done = run_with_console(script, "", "logging.StreamHandler()", calls)
    assert done.stdout == "2 next\n"
    assert done.stderr.startswith("--- Logging error ---\n") and "next" not in done.stderr.splitlines()


@pytest.mark.parametrize("before", ["colorama.init()", PATCH_HANDLE])
def test_logging_error_of_a_muted_handler_is_only_shown(script, before):
    """The report has the arguments before a later handler's filter has masked them. The record has the error."""
    pytest.importorskip("colorama")
    calls = ("later = logging.StreamHandler(io.StringIO()); later.handleError = lambda record: None; "
             "later.addFilter(lambda record: setattr(record, 'args', ('***',)) or True); "
             "logging.root.addHandler(later); logging.warning('login', 'hunter2'); print(b''.join(records))")
    done = run_with_console(script, before, "logging.StreamHandler()", calls)
    logged, shown = done.stdout.split("\n", 1)
    assert done.stderr == ""
    assert "format_error" in logged and "***" in logged and "hunter2" not in logged
    assert shown.startswith("1 --- Logging error ---\n") and "Arguments: ('hunter2',)" in shown


@pytest.mark.parametrize("before", ["colorama.init()", PATCH_HANDLE])
def test_text_that_a_handler_writes_to_the_other_stream_is_not_logged(script, before):
    pytest.importorskip("colorama")
    done = run_with_console(script, before, "Printing()", "logging.error('disk full')")
    assert (done.stdout, done.stderr) == ("1 disk full\n", "")


def test_what_a_memory_handler_prints_later_is_not_logged(script):
    pytest.importorskip("colorama")
    handler = "logging.handlers.MemoryHandler(2, target=logging.StreamHandler())"
    calls = "logging.info('a'); logging.info('b'); logging.info('c'); logging.shutdown()"
    done = run_with_console(script, "import logging.handlers", handler, calls)
    assert (done.stdout, done.stderr) == ("3 a\nb\nc\n", "")


def test_what_a_memory_handler_prints_is_logged_if_the_log_lacks_the_record(script):
    pytest.importorskip("colorama")
    calls = ("apart = logging.getLogger('apart'); apart.propagate = False; "
             "apart.addHandler(logging.handlers.MemoryHandler(2, target=logging.StreamHandler())); "
             "apart.info('a'); apart.info('b')")
    assert run_with_console(script, "import logging.handlers", "logging.NullHandler()", calls).stderr == "a\nb\n"


def test_stream_that_the_program_drops_is_flushed(script):
    pytest.importorskip("colorama")
    calls = ("out = open(2, 'w', closefd=False); console = logging.StreamHandler(out); "
             "logging.root.addHandler(console); logging.error('start'); logging.root.removeHandler(console); "
             "print('result', file=out); del out, console; print('end', file=sys.stderr)")
    done = run_with_console(script, PATCH_HANDLE, "logging.NullHandler()", calls)
    assert (done.stdout, done.stderr) == ("1 start\n", "result\nend\n")


@pytest.mark.parametrize("before", ["colorama.init()", PATCH_HANDLE])
@pytest.mark.parametrize("stream", [
    "sys.stderr = type('Masking', (io.TextIOWrapper,), {'write': write})(sys.stderr.buffer)",
    "sys.stderr = io.TextIOWrapper(sys.stderr.buffer); sys.stderr.write = write.__get__(sys.stderr)",
])
def test_stream_keeps_its_own_write(script, before, stream):
    pytest.importorskip("colorama")
    write = "write = lambda self, text: io.TextIOWrapper.write(self, text.replace('hunter2', '***'))"
    calls = "logging.error('pw hunter2'); logging.error('hunter2 again')"
    done = run_with_console(script, f"{write}; {stream}; {before}", "logging.StreamHandler()", calls)
    assert (done.stdout, done.stderr) == ("2 ", "pw ***\n*** again\n")


@pytest.mark.parametrize("base, args", [
    ("io.FileIO", "2, 'w', False"),
    ("io.BufferedWriter", "io.FileIO(2, 'w', False)"),
])
def test_stream_keeps_its_lower_layers(script, base, args):
    pytest.importorskip("colorama")
    upper = f"type('Upper', ({base},), {{'write': lambda self, data: {base}.write(self, data.upper())}})"
    handler = f"logging.StreamHandler(io.TextIOWrapper({upper}({args})))"
    done = run_with_console(script, PATCH_HANDLE, handler, "logging.error('a'); logging.error('b')")
    assert (done.stdout, done.stderr) == ("2 ", "A\nB\n")


def test_stream_may_be_a_proxy(script):
    pytest.importorskip("colorama")
    pytest.importorskip("wrapt")
    handler = "logging.StreamHandler(wrapt.ObjectProxy(sys.stderr))"
    done = run_with_console(script, f"import wrapt; {PATCH_HANDLE}", handler, "logging.error('a')")
    assert (done.stdout, done.stderr) == ("1 a\n", "")


@pytest.mark.parametrize("before", ["", "colorama.init()", PATCH_HANDLE])
def test_text_with_a_bom_is_shown_with_one_and_not_logged(script, before):
    pytest.importorskip("colorama")
    rewrap = "sys.stderr = io.TextIOWrapper(sys.stderr.buffer, encoding='utf-8-sig')"
    calls = "logging.error('a'); logging.error('b')"
    done = run_with_console(script, f"{rewrap}; {before}", "logging.StreamHandler()", calls)
    assert (done.stdout, done.stderr) == ("2 \ufeffa\nb\n", "")


def test_threads_that_share_a_stream_are_all_muted(script):
    """The second thread is in the wrapper of handle while the first one's call ends."""
    pytest.importorskip("colorama")
    before = ("import threading; entered, ended = threading.Event(), threading.Event(); "
              "plain = logging.Handler.handle; logging.Handler.handle = lambda self, record: ("
              "record.msg == 'late' and (entered.set(), ended.wait()), plain(self, record))[1]")
    calls = ("late = threading.Thread(target=logging.error, args=['late']); late.start(); entered.wait(); "
             "logging.error('early'); ended.set(); late.join()")
    done = run_with_console(script, before, "logging.StreamHandler(io.TextIOWrapper(sys.stderr.buffer))", calls)
    assert (done.stdout, done.stderr) == ("2 early\nlate\n", "")
