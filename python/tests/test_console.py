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


@pytest.mark.parametrize("console", [
    "colorama.init()",
    "plain = logging.Handler.handle; logging.Handler.handle = lambda *args: plain(*args)",
])
def test_unprintable_message_does_not_end_the_program(script, console):
    pytest.importorskip("colorama")
    done = script(f"""
        import colorama, logbraid, logging
        from logbraid import _pipe, _relay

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
