"""Starting the programs that run beside the test."""

import subprocess


def start(command, output, environment=None):
    with output.open("w") as file:
        return subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=file, stderr=file)
