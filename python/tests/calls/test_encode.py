import json
import logging

import pytest

import logbraid
from logbraid._records import _encode


def test_numpy_scalars_keep_their_types():
    numpy = pytest.importorskip("numpy")
    line = _encode.encode(logging.makeLogRecord({
        "win": numpy.float64(1) > 0, "nested": {"wins": list(numpy.arange(2) > 0)},
        "bare": [numpy.array(True), numpy.array(2**63 - 1), numpy.array(0.5), numpy.array(numpy.nan)],
        "text": [numpy.arange(2), numpy.datetime64(1, "ns"), numpy.ma.masked, numpy.dtype(bool)]}))
    assert (b'"win":true,"nested":{"wins":[false,true]},"bare":[true,9223372036854775807,0.5,"NaN"],'
            b'"text":["[0 1]","1970-01-01T00:00:00.000000001","--","bool"]') in line


@pytest.mark.parametrize("name, stored", [
    (b"m\xfcller \xc3\xa9".decode("utf-8", "surrogateescape"), r"m\xfcller é"),
    ("dir\\\udcf6", r"dir\\xf6"),
    ("windows \ud800, a pair \ud83d\udc80", "windows \\ud800, a pair \U0001f480"),
], ids=ascii)
def test_file_names_stay_distinct(name, stored):
    line = json.loads(_encode.encode(logging.makeLogRecord({"msg": name, "sizes": {name: [name]}})))
    assert (line["msg"], line["fields"]) == (stored, {"sizes": {stored: [stored]}})
    assert json.loads(_encode.bounded({"path": name}, 100)) == {"path": stored}


@pytest.mark.parametrize("double", [lambda x: [x, x], lambda x: {"left": x, "right": x}, lambda x: x + x],
                         ids=["list", "dict", "str"])
def test_value_stops_at_the_size_limit(double):
    value = "x" * 1000
    for _ in range(12):
        value = double(value)
    record = logging.makeLogRecord({"fits": value, "large": double(double(value)), "after": 1})
    fields = json.loads(_encode.encode(record))["fields"]
    large = json.dumps(fields["large"], separators=(",", ":"))
    assert len(large) == pytest.approx(4 << 20, abs=1000)
    assert "!SIZE" in large[-1000:]
    assert (fields["fits"] == value, fields["after"]) == (True, 1)


def test_parts_beyond_the_size_limit_are_not_visited():
    class Leaf:
        visits = 0

        def __str__(self):
            self.visits += 1
            return "x" * (1 << 20)

    leaf = Leaf()
    line = json.loads(_encode.encode(logging.makeLogRecord({"grid": [{"row": [leaf] * 5}] * 5, "after": 1})))
    assert (leaf.visits, line["fields"]["after"]) == (4, 1)


@pytest.mark.parametrize("setting, whole", [("8MiB", True), ("6.5 mb", True), ("8000000", True), ("512KiB", False)])
def test_larger_max_record_raises_the_size_limit(monkeypatch, setting, whole):
    monkeypatch.setattr(_encode, "size_limit", _encode.size_limit)  # restores it afterwards
    monkeypatch.setenv("LOGBRAID_MAX_RECORD", setting)
    text = "x" * (5 << 20)
    with logbraid.setup_logging():
        fields = json.loads(_encode.encode(logging.makeLogRecord({"text": text, "list": [text, 1]})))["fields"]
    assert (fields["text"] == text, fields["list"] == [text, 1]) == (whole, whole)


@pytest.mark.parametrize("extra", [{}, {"a": 1}, {"a": 1, "b": 2}])
def test_filter_may_remove_a_built_in_attribute(extra: dict) -> None:
    for name in _encode.BUILT_IN & {"filename", "processName", "taskName"}:
        record = logging.makeLogRecord(extra)
        delattr(record, name)
        assert json.loads(_encode.encode(record)).get("fields", {}) == extra, name


def test_huge_exception_is_cut_after_the_masks(logged, monkeypatch):
    def mask(record):
        record.msg = record.msg.replace("s3cret", "***")
        return True

    logbraid.setup_logging()
    monkeypatch.setattr(_encode, "size_limit", 100)
    logging.root.addFilter(mask)
    logging.error("x" * 96 + "s3cret" + "y" * 1000, exc_info=OSError("z" * 1000))
    assert logged[0]["msg"] == "x" * 96 + "***y"
    assert logged[0]["error"] == logged[0]["stack"] == "OSError: " + "z" * 91
