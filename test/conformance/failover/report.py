"""Prints the lines that the failover test reads. The README describes them."""

import json
import os
import sys
import time
from collections.abc import Mapping

PERIOD_SECONDS = 0.2


def cache(values: Mapping[str, str]) -> None:
    _print_line({"cache": values})


def leading() -> None:
    _print_line({"leading": time.time() * 1000})


def _print_line(line: object) -> None:
    os.write(sys.stdout.fileno(), f"{json.dumps(line)}\n".encode())
