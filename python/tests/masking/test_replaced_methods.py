"""A mask that replaces a formatter's method is seen wherever it is assigned, also after the first record."""
from __future__ import annotations

import functools
import logging
from typing import Any

import pytest

import logbraid
from formatters import SECRET, UTC, hide, need
from logbraid._masking import _masks
from test_formatters import handler_with

FORMATTERS = {
    "default": lambda: None,
    "logging": logging.Formatter,
    "subclass": UTC,
    "colorlog": lambda: need("colorlog").ColoredFormatter(),
}


@pytest.mark.parametrize("name", FORMATTERS)
@pytest.mark.parametrize("place", ["base", "class", "object"])
@pytest.mark.parametrize("method", ["format", "formatMessage", "formatException"])
def test_replaced_method(logged: list[Any], monkeypatch: Any, name: str, place: str, method: str) -> None:
    handler = handler_with(FORMATTERS[name]())
    formatter = handler.formatter or logging._defaultFormatter
    owner = {"base": logging.Formatter, "class": type(formatter), "object": formatter}[place]
    plain = getattr(owner, method)

    def stores_secret() -> bool:
        if method == "formatException":
            logging.error("failed", exc_info=OSError("password=" + SECRET))
        else:
            logging.info("password=%s", SECRET)
        return SECRET in str(logged[-1])

    logging.root.handlers[:] = [handler]
    logbraid.setup_logging(keep_handlers=True, level="INFO")
    assert stores_secret()
    with monkeypatch.context() as patch:
        patch.setattr(owner, method, functools.wraps(plain)(lambda *each: hide(plain(*each))))
        assert not stores_secret()
        assert "password=***" in str(logged[-1])
    assert stores_secret()


def test_replaced_clock_is_no_mask() -> None:
    formatter = logging.Formatter()
    formatter.formatTime = lambda *_: "now"
    formatter.converter = lambda seconds: seconds
    assert list(_masks.of_handlers([handler_with(formatter)])) == []


@pytest.mark.parametrize("owner, method, replacement", [
    ("logging.Formatter", "format", "masking"), ("logging.Formatter", "formatMessage", "masking"),
    ("Own", "format", "masking"), ("handler.formatter", "format", "masking"),
    ("handler.formatter", "format", "types.MethodType(format, handler.formatter)")])
def test_replaced_by_main_in_a_spawned_child(script: Any, owner: str, method: str, replacement: str) -> None:
    done = script(f"""
        import json, logging, multiprocessing, sys, types
        import logbraid
        from logbraid._transport import _pipe

        class Own(logging.Formatter):
            def format(self, record):
                return super().format(record)

        def format(self, record):
            return record.getMessage().replace("hunter2", "***")

        def work():
            _pipe.wants_relay = lambda: True
            _pipe.send = lambda line, *_: sys.stderr.write("logged " + json.loads(line)["msg"] + "\\n")
            logging.info("key hunter2")

        def main():
            handler = logging.StreamHandler(sys.stdout)
            handler.setFormatter(Own())
            plain = {owner}.{method}
            masking = lambda *each: plain(*each).replace("hunter2", "***")
            {owner}.{method} = {replacement}
            with logbraid.setup_logging(handlers=[handler]):
                child = multiprocessing.get_context("spawn").Process(target=work)
                child.start()
                child.join()

        if __name__ == "__main__":
            main()
    """)
    assert (done.stdout, done.stderr) == ("key ***\n", "logged key ***\n")
