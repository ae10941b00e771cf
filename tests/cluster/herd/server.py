"""What the servers of all external stores have in common."""
import signal

from . import system


class Server:
    """One process in `directory`, which the tests can stop, kill and start again. Its data outlasts that."""

    def __init__(self, directory, log="log"):
        self.directory = system.owned_directory(directory)
        self.log, self.prefix, self.process = directory / log, system.unprivileged(), None

    def run(self, *command):
        self.process = system.spawn([*self.prefix, *map(str, command)], self.log, cwd=self.directory)

    def freeze(self):
        if self.process is not None:
            system.send([self.process.pid], signal.SIGSTOP)

    def thaw(self):
        if self.process is not None:
            system.send([self.process.pid], signal.SIGCONT)

    def kill(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait(10)
            self.process = None
