from logbraid._runtime import _descriptor
from logbraid._transport import _binary, _master


def test_last_error_has_one_prefix(tmp_path, monkeypatch, capfd):
    program = tmp_path / "logbraid"
    program.write_text("#!/bin/sh\necho 'ready /nonexistent' >&2; cat >/dev/null; echo 'logbraid: close failed' >&2")
    program.chmod(0o755)
    monkeypatch.setattr(_binary, "find", lambda: str(program))
    _master.Master(_master.new_job("logs"), _descriptor.Descriptor()).leave()
    assert capfd.readouterr().err == "logbraid: close failed\n"
