"""The child process of a cluster."""

import os
import shutil
import subprocess
import tempfile
import threading

from ._control import Control, KeelsonError

__tracebackhide__ = True

# Bounds the waits for the program's address and for its exit.
TIMEOUT_SECONDS = 120
# Where the manual unpacks the tarball. The PATH of an IDE may lack it.
TARBALL_PROGRAM = "/usr/local/bin/keelson"
HOW_TO_INSTALL = (
    "Unpack the tarball of 0.6.0 or later with `sudo tar -C /usr/local -xzf keelson-VERSION-linux-ARCH.tar.gz`, "
    "or unpack it elsewhere and set KEELSON_BIN to its bin/keelson. "
    "`npm run package` builds the tarball in a checkout of Keelson. "
    "The tarball needs Linux; on other systems, install the npm package"
)


class Process:
    """A running ``keelson test-cluster``. It exits when its input closes, and thus with this process at the latest."""

    def __init__(self) -> None:
        self._program = _find_program()
        self._stderr = tempfile.TemporaryFile("w+", errors="replace")  # noqa: SIM115 (stop closes it)
        try:
            self._child = subprocess.Popen(
                [self._program, "test-cluster"],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=self._stderr,
                # The program can then remove its files after a signal to the test's whole process group.
                start_new_session=True,
            )
        except OSError as error:
            self._stderr.close()
            raise KeelsonError(f"cannot run the program: {error}\n{HOW_TO_INSTALL}") from None

    def connect(self) -> Control:
        """Read the address of the control interface."""
        assert self._child.stdout is not None
        deadline = threading.Timer(TIMEOUT_SECONDS, self._child.kill)
        deadline.start()
        try:
            announced = self._child.stdout.readline()
        finally:
            deadline.cancel()
        if not announced:
            raise KeelsonError(f"{self._program} is too old, or failed to start\n{HOW_TO_INSTALL}\n{self._end()}")
        return Control(announced)

    def stop(self) -> None:
        """Stop the program, and raise KeelsonError with its output if it has failed. Further calls do nothing."""
        if self._stderr.closed:
            return
        report = self._end()
        if self._child.returncode != 0:
            raise KeelsonError(report)

    def _end(self) -> str:
        try:
            # Closing the input is not enough while a forked process, as of multiprocessing, has it open too.
            self._child.communicate(b"\n", timeout=TIMEOUT_SECONDS)
        except subprocess.TimeoutExpired:
            self._child.kill()
            self._child.wait()
        with self._stderr as stderr:
            stderr.seek(0)
            return f"{self._program} test-cluster: exit status {self._child.returncode}\n{stderr.read()}".strip()


def _find_program() -> str:
    return os.environ.get("KEELSON_BIN") or shutil.which("keelson") or shutil.which(TARBALL_PROGRAM) or "keelson"
