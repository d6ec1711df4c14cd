import logging

import pytest

from logbraid import _encode


def test_numpy_scalars_keep_their_types():
    numpy = pytest.importorskip("numpy")
    line = _encode.encode(logging.makeLogRecord({
        "win": numpy.float64(1) > 0, "nested": {"wins": list(numpy.arange(2) > 0)},
        "bare": [numpy.array(True), numpy.array(2**63 - 1), numpy.array(0.5), numpy.array(numpy.nan)],
        "text": [numpy.arange(2), numpy.datetime64(1, "ns"), numpy.ma.masked, numpy.dtype(bool)]}))
    assert (b'"win":true,"nested":{"wins":[false,true]},"bare":[true,9223372036854775807,0.5,"NaN"],'
            b'"text":["[0 1]","1970-01-01T00:00:00.000000001","--","bool"]') in line
