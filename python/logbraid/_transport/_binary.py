"""Finds the logbraid program."""
from __future__ import annotations

import os
import sys


def find() -> str:
    """Prefer the one that pip installed with this module: cron, systemd and kernels do not activate a venv."""
    site = os.path.abspath(os.path.join(__file__, "..", "..", ".."))  # which has logbraid/_transport
    name = "logbraid.exe" if os.name == "nt" else "logbraid"
    places = [os.path.join(site, "bin")]  # pip install --target
    if os.path.basename(site) in ("site-packages", "dist-packages"):  # PREFIX/lib/python3.X/site-packages
        if os.name == "nt":  # PREFIX\Lib\site-packages, or with pip install --user PREFIX\site-packages
            in_lib = os.path.basename(os.path.dirname(site)).lower() == "lib"
            places.append(os.path.join(site, "..", ".." if in_lib else ".", "Scripts"))
        else:
            places.append(os.path.join(site, "..", "..", "..", "bin"))
    for place in places + [os.path.dirname(sys.executable or "/")] + os.get_exec_path():
        path = os.path.abspath(os.path.join(place, name))
        if os.path.isfile(path) and os.access(path, os.X_OK):
            return path
    raise FileNotFoundError(
        "the logbraid program is not in PATH; reinstall this module from a wheel, or with Go installed")
