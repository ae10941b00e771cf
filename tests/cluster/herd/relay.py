"""The network between nodes and their store, and what goes wrong with it. It passes bytes on, so TLS goes from end to end."""
import asyncio
import threading
from contextlib import contextmanager


class Line:
    """One connection. `sent` is all that its client has sent."""

    def __init__(self, *writers):
        self.writers, self.sent, self.loses_its_answer = writers, bytearray(), False

    def close(self):
        for writer in self.writers:
            writer.close()


class Relay:
    """Ports of 127.0.0.1 that lead to others.

    `delay_s` is added in each direction. The next request of `fatal_size` bytes or more arrives, and its connection breaks in place of the
    answer; `lost_answers` counts those.
    """

    def __init__(self, ports):
        self.ports, self.lines, self.servers = ports, [], []
        self.delay_s, self.fatal_size, self.lost_answers, self.is_down = 0, None, 0, False
        self.loop = asyncio.new_event_loop()
        self.thread = threading.Thread(target=self.loop.run_forever, daemon=True)
        self.thread.start()

    def to(self, target, tls=None):
        """A new port that leads to that one. With `tls` clients speak in clear to a server that only has TLS."""
        port = self.ports.take()
        self.servers.append(self.run(asyncio.start_server(lambda *client: self.serve(*client, target, tls), "127.0.0.1", port)))
        return port

    def break_connections(self):
        self.run(self.close_lines())

    @contextmanager
    def down(self):
        self.is_down = True
        try:
            self.break_connections()
            yield
        finally:
            self.is_down = False

    def close(self):
        self.run(self.end())
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join()
        self.loop.close()

    def run(self, work):
        return asyncio.run_coroutine_threadsafe(work, self.loop).result(30)

    # ---- in its thread ----

    async def close_lines(self):
        for line in self.lines:
            line.close()

    async def end(self):
        self.is_down = True
        for server in self.servers:
            server.close()
        await self.close_lines()
        await asyncio.gather(*asyncio.all_tasks() - {asyncio.current_task()})

    async def serve(self, from_client, to_client, target, tls):
        try:
            from_server, to_server = await asyncio.open_connection("127.0.0.1", target, ssl=tls)
        except OSError:
            return to_client.close()
        line = Line(to_client, to_server)
        if self.is_down:
            return line.close()
        self.lines.append(line)
        await asyncio.gather(self.carry(line, from_client, to_server, self.passes_request), self.carry(line, from_server, to_client, self.passes_answer))

    def passes_request(self, line, data):
        line.sent += data
        if self.fatal_size and len(data) >= self.fatal_size:
            line.loses_its_answer, self.fatal_size = True, None
        return True

    def passes_answer(self, line, data):
        self.lost_answers += line.loses_its_answer
        return not line.loses_its_answer

    async def carry(self, line, reader, writer, passes):
        due = 0
        try:
            while (data := await reader.read(65536)) and passes(line, data):
                due = max(due + 1e-6, self.loop.time() + self.delay_s)  # nothing overtakes when the delay ends
                self.loop.call_at(due, lambda data=data: writer.is_closing() or writer.write(data))
        except OSError:
            pass  # a reset ends it as a close does
        self.loop.call_at(due + 1e-6, line.close)
