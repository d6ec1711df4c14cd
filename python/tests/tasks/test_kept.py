"""The table next to a relay's buffer."""
import os
from pathlib import Path
from unittest import mock

from logbraid._tasks import _kept_table


def test_mocks_of_the_program_are_not_called(tmp_path: Path) -> None:
    (tmp_path / "keep-tasks").write_text(str(tmp_path / "w1.ring"))
    link = tmp_path / "processes" / "1.context"
    link.parent.mkdir()
    with mock.patch("os.symlink") as symlink, mock.patch("os.open", side_effect=OSError) as open_:
        table = _kept_table.create(str(link))
    assert not symlink.called and not open_.called
    assert table and link.samefile(tmp_path / f"w1.ring.{os.getpid()}.tasks")
