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
        from logbraid import _console, _pipe, _relay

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


def under_wrapper(script, console):
    """Log a record to a console handler. Return the output that a wrapper would log, and the text that it shows."""
    done = script(f"""
        import logbraid, logging, sys
        from logbraid import _console, _pipe, _relay

        class Current(logging.StreamHandler):
            __init__ = logging.Handler.__init__
            stream = property(lambda self: sys.stderr)

        class Marking(Current):
            def emit(self, record):
                self.stream.write("> ")
                super().emit(record)

        {console}
        logbraid.setup_logging(keep_handlers=True)
        records, shown = [], []
        _relay.WRAPPER, _console.PASSED_ON = "wrapper", True
        _pipe.wrapped = _pipe.wants_relay = lambda: True
        _pipe.send = lambda data, kind, pid=None: (shown if kind else records).append(data) or True
        logging.error("order failed")
        print("printed", file=sys.stderr, flush=True)
        assert len(records) == 1
        print(b"".join(shown).decode(), end="")
    """)
    return done.stderr, done.stdout


@pytest.mark.parametrize("stderr", ["pass", "sys.stderr = open(2, 'w', closefd=False)"])
@pytest.mark.parametrize("kind, shown", [("Current", "order failed\n"), ("Marking", "> order failed\n")])
def test_handler_whose_stream_is_a_property_runs_its_emit(script, stderr, kind, shown):
    assert under_wrapper(script, f"{stderr}; logging.root.addHandler({kind}())") == ("printed\n", shown)


def test_console_with_its_own_stream_is_not_logged_under_a_wrapped_handle(script):
    console = ("plain = logging.Handler.handle; logging.Handler.handle = lambda *args: plain(*args); "
               "logging.root.addHandler(logging.StreamHandler(open(2, 'w', closefd=False)))")
    assert under_wrapper(script, console) == ("printed\n", "order failed\n")
