"""The child process of a cluster."""

import os
import shutil
import subprocess
import tempfile
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from typing import IO

from ._control import Control, KeelsonError

__tracebackhide__ = True

# Bounds the waits for the program's address and for its exit.
TIMEOUT_SECONDS = 120
# Where the manual unpacks the archive. The PATH of an IDE may lack it.
ARCHIVE_PROGRAM = "/usr/local/bin/keelson"
HOW_TO_INSTALL = (
    "Unpack the archive of a release after 0.5.0 with `sudo tar -C /usr/local -xzf keelson-VERSION-linux-ARCH.tar.gz`, "
    "or unpack it elsewhere and set KEELSON_BIN to its bin/keelson. "
    "`npm run package` builds the archive in a checkout of Keelson"
)


@contextmanager
def run_program() -> Iterator[Control]:
    """Run ``keelson test-cluster``. It exits when its input closes, and thus with this process at the latest."""
    program = os.environ.get("KEELSON_BIN") or shutil.which("keelson") or shutil.which(ARCHIVE_PROGRAM) or "keelson"
    with tempfile.TemporaryFile("w+", errors="replace") as stderr:
        process = _spawn(program, stderr)
        try:
            if announced := _read_line(process):
                yield Control(announced)
        finally:
            _stop(process)
        stderr.seek(0)
        ending = f"{program} test-cluster: exit status {process.returncode}\n{stderr.read()}".strip()
    if not announced:
        raise KeelsonError(f"{program} is too old, or failed to start\n{HOW_TO_INSTALL}\n{ending}")
    if process.returncode != 0:
        raise KeelsonError(ending)


def _spawn(program: str, stderr: IO[str]) -> subprocess.Popen[bytes]:
    try:
        return subprocess.Popen(
            [program, "test-cluster"],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=stderr,
            # The program can then remove its files after a signal to the test's whole process group.
            start_new_session=True,
        )
    except OSError as error:
        raise KeelsonError(f"cannot run the program: {error}\n{HOW_TO_INSTALL}") from None


def _read_line(process: subprocess.Popen[bytes]) -> bytes:
    assert process.stdout is not None
    deadline = threading.Timer(TIMEOUT_SECONDS, process.kill)
    deadline.start()
    try:
        return process.stdout.readline()
    finally:
        deadline.cancel()


def _stop(process: subprocess.Popen[bytes]) -> None:
    try:
        # Closing the input is not enough while a forked process, as of multiprocessing, has it open too.
        process.communicate(b"\n", timeout=TIMEOUT_SECONDS)
    except subprocess.TimeoutExpired:
        process.kill()
        process.wait()
