"""What a spawned child inherits."""
import pytest


def test_spawned_child_has_the_levels_filters_and_handlers_of_its_parent(script):
    done = script("""
        import logbraid, logging, multiprocessing, sys, warnings

        def mask(record):
            record.msg = record.msg.replace("secret", "***")
            return True

        def work():
            logging.info("below the level")
            logging.getLogger("db").debug("secret")
            warnings.warn("old")

        if __name__ == "__main__":
            logging.getLogger("db").addFilter(mask)
            levels = [("", "WARNING"), ("db", "DEBUG")]
            with logbraid.setup_logging(levels, [logging.StreamHandler(sys.stdout)], capture=["warnings"]):
                child = multiprocessing.get_context("spawn").Process(target=work)
                child.start()
                child.join()
    """)
    assert done.stdout == "***\nUserWarning: old\n"


@pytest.mark.parametrize("handlers, level, argument, logged, printed", [
    ("[file, console]", "NOTSET", "", "info", "info"),
    ("[file, console]", "NOTSET", "level=0", "debug info", "debug info"),
    ("[]", "NOTSET", "", "debug info", "debug info"),
    ("[file, console]", "DEBUG", "", "debug info", "info"),
    ("[logging.StreamHandler()]", "DEBUG", "", "debug info", "debug info"),
])
def test_spawned_child_has_no_debug_calls_where_its_parent_has_none(script, handlers, level, argument, logged, printed):
    """The child plays a wrapper that shows its output. It lacks the handlers that the parent adds under its guard."""
    done = script(f"""
        import json, logbraid, logging, multiprocessing
        from logbraid._transport import _console, _pipe

        def work():
            records = []
            _console.PASSED_ON, _pipe.wants_relay = True, lambda: True
            _pipe.send = lambda data, *_: records.append(json.loads(data)) or True
            logging.debug("debug")
            logging.info("info")
            print(*(each["msg"] for each in records))

        if __name__ == "__main__":
            file, console = logging.FileHandler("own.log"), logging.StreamHandler()
            console.setLevel("INFO")
            logging.basicConfig(level="INFO", handlers={handlers})
            logbraid.setup_logging({argument})
            logging.root.setLevel("{level}")
            child = multiprocessing.get_context("spawn").Process(target=work)
            child.start()
            child.join()
    """)
    assert done.stdout.split() == logged.split()
    assert [line.split()[-1] for line in done.stderr.splitlines() if " root: " in line] == printed.split()


def test_spawned_child_prints_debug_calls_of_a_logger_with_its_own_level(script):
    done = script("""
        import logbraid, logging, multiprocessing

        def work():
            logging.getLogger("app.db").debug("asked for")
            logging.getLogger("library").debug("for the file")

        if __name__ == "__main__":
            logging.basicConfig(level="DEBUG", filename="own.log")
            logging.getLogger("app").setLevel("DEBUG")
            logbraid.setup_logging()
            child = multiprocessing.get_context("spawn").Process(target=work)
            child.start()
            child.join()
    """)
    assert "asked for" in done.stderr and "for the file" not in done.stderr
