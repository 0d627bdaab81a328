"""Runs the commands of a release's CLI. Most share one JVM, because its start costs far more than a command."""

import contextlib
import subprocess
import threading
from collections.abc import Callable, Iterator
from pathlib import Path

from member import ENVIRONMENT, JAVA, TIMEOUT_S

RUNNER = Path(__file__).with_name("CliRunner.java")
# A command that wraps a program may replace its process, and only the main class can read a backup.
NEEDS_PROCESS = {"--", "--from-backup"}

Result = subprocess.CompletedProcess[str]


@contextlib.contextmanager
def started(release: Path, home: Path, url: str) -> Iterator[Callable[[list[str]], Result]]:
    """Yields a function that runs one command, with `home` as its working directory."""
    java, jar = [*JAVA, f"-Duser.home={home}"], str(release / "quorate.jar")
    environment = ENVIRONMENT | {"HOME": str(home), "XDG_CONFIG_HOME": str(home), "QUORATE_SERVER": url}
    with (
        (home / "errors").open("w") as error_file,
        (home / "errors").open() as errors,
        subprocess.Popen(
            [*java, "-cp", jar, RUNNER],
            env=environment,
            cwd=home,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=error_file,
            text=True,
        ) as runner,
    ):

        def run(arguments: list[str]) -> Result:
            if NEEDS_PROCESS.isdisjoint(arguments):
                status, output = run_in(runner, arguments)
                return subprocess.CompletedProcess(arguments, status, output, errors.read())
            command = [*java, "-jar", jar, *arguments]
            return subprocess.run(
                command, env=environment, cwd=home, input="", capture_output=True, text=True, timeout=TIMEOUT_S
            )

        yield run


def run_in(runner: subprocess.Popen[str], arguments: list[str]) -> tuple[int, str]:
    """Returns the exit status and the output."""
    assert runner.stdin and runner.stdout
    print(*arguments, sep="\t", file=runner.stdin, flush=True)
    timeout = threading.Timer(TIMEOUT_S, runner.kill)
    timeout.start()
    try:
        output = ""
        for line in runner.stdout:
            text, is_last, status = line.partition("\0")
            output += text
            if is_last:
                return int(status), output
    finally:
        timeout.cancel()
    raise RuntimeError(f"the CLI has exited or timed out: arguments={arguments}, status={runner.wait()}")
