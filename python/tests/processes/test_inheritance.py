"""What a spawned child inherits. Its parent may have another release of the module, so the formats are fixed."""
import json
import logging
import multiprocessing
import os
import pickle

import logbraid
from logbraid._dispatch import _handler
from logbraid._listening import _listener
from logbraid._records import _encode
from logbraid._transport import _master, _pipe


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


def test_pickle_keeps_its_released_format():
    logging.root.manager.loggerDict.clear()
    job = _master.Job("logs", ("file:a.log",), "cwd", "app")
    destination = [job, "relay", True, "socket", ["FileHandler None a.log"]]
    released = (30, {"db": 10}, True, (destination, [], 15, True, False, 40, ["warnings"]))

    inherited = logbraid._inherit(*released)
    assert (_pipe.job, _pipe.failed, _listener.address) == (job, True, "socket")
    assert (logging.root.level, _handler.handler.level, _encode.names) == (30, 15, True)
    assert _handler.handler not in logging.root.handlers

    for each in inherited, multiprocessing.current_process()._config["logbraid"]:
        assert repr(each.__reduce__()[1]) == repr(released)  # a named tuple would be equal, and not load
    data = pickle.dumps(inherited, 0)
    assert data.startswith(b"clogbraid\n_inherit\n")
    assert b"clogbraid._master\nJob\n" in data


def test_environment_variable_keeps_its_released_format():
    released = [["logs", ["file:a.log"], "cwd", "app"], "relay", True, "socket", ["FileHandler None a.log"]]
    os.environ["_LOGBRAID_PARENT"] = json.dumps(released, indent=1)
    multiprocessing.current_process()._inheriting = True  # as while a child imports the main module
    logbraid.setup_logging()
    assert _pipe.job == _master.Job(dir="logs", urls=("file:a.log",), cwd="cwd", app="app")
    assert os.environ["_LOGBRAID_PARENT"] == json.dumps(released)


# What the pickles of the last release name. A process of that release loads ours by the same names.
RELEASED_NAMES = {
    "_master": ["Job"], "_context": ["context"], "_mark": ["_restore"], "_formatters": ["Mask", "_restore"],
    "_by_value": ["_new_lock", "_new_function", "_fill_function", "_new_class", "_fill_class"],
}


def test_pickles_keep_their_released_names():
    from logbraid._masking import _pickle_by_value

    for module, names in RELEASED_NAMES.items():
        for name in names:
            released = f"clogbraid.{module}\n{name}\n".encode()
            definition, _ = _pickle_by_value.loads(released + b".")
            assert pickle.dumps(definition, 0).startswith(released)
