import logging
import os
import sys

import pytest

import logbraid


def test_capture_refuses_an_unknown_name():
    with pytest.raises(ValueError, match="cannot capture 'logru'"):
        logbraid.setup_logging(dir="logs", capture=["logru"])
    assert not os.path.exists("logs")


def test_configure_worker_keeps_handlers(capfd):
    logging.basicConfig(stream=sys.stdout, format="own %(message)s")
    logbraid.configure_worker(None, "INFO", keep_existing_handlers=True)
    logging.info("kept")
    assert capfd.readouterr().out == "own kept\n"
