"""Requests that never end, or make no sense, must not cost the node its memory, nor others their answers."""
import random
import socket
import time

import pytest
from herd import system
from herd.cluster import Herd

pytestmark = pytest.mark.alone  # hundreds of megabytes are sent while an answer is timed
MEGABYTE = 1 << 20
MANY = 400


def half_sent(host, port, path):
    """Announces a megabyte, sends most of it and then nothing more; nothing when the server does not take it."""
    client = socket.create_connection((host, port), timeout=5)
    client.settimeout(0.2)
    try:
        client.sendall(f"POST {path} HTTP/1.1\r\nHost: x\r\nContent-Length: {MEGABYTE}\r\n\r\n".encode() + b" " * (MEGABYTE * 9 // 10))
    except OSError:
        pass  # refused, or not read any more
    return client


def resident(pid):
    with open(f"/proc/{pid}/smaps_rollup", encoding="ascii") as lines:
        return next(int(line.split()[1]) * 1024 for line in lines if line.startswith("Rss:"))


@pytest.mark.parametrize("port, path, process", [("rest_port", "/config", "agent"), ("store_port", "/v3/kv/put", "store")])
def test_half_sent_bodies_hold_little_memory(build, port, path, process):
    with Herd(build, size=1) as herd:
        herd.start()
        node = herd.nodes[0]
        pid = getattr(node, process)()[0]
        before = resident(pid)
        clients = [half_sent(node.host, getattr(node, port), path) for _ in range(MANY)]
        held = resident(pid) - before
        assert held < 64 * MEGABYTE, held / MEGABYTE
        began = time.monotonic()
        answer = node.get("/primary", timeout=20)
        assert answer[0] == 200, answer
        assert time.monotonic() - began < 5  # far below the time after which the server gives up those who do not go on
        for client in clients:
            client.close()
        system.wait_until(lambda: resident(pid) - before < 48 * MEGABYTE, 20, "the memory is free again")


MALFORMED = 10_000
UNFINISHED = 500
SAMPLES = {
    "rest_port": [b"GET /cluster HTTP/1.1\r\nHost: x\r\nAuthorization: Basic eDp5\r\n\r\n", b"GET /replica?lag=16MB&tag_zone=a%20b HTTP/1.0\r\n\r\n",
                  b'PATCH /config HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: 15\r\n\r\n{"pause": null}'],
    "store_port": [b'POST /v3/kv/range HTTP/1.1\r\nHost: x\r\nContent-Length: 16\r\n\r\n{"key": "L2E="}\n',
                   b"POST /v3/watch HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n"],
    "raft_port": [b"\1\0\0\0\0\0\0\0\3\0\0\0\0\0\0\0", b"POST /matriarch/store/notes HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n{}"],
}
WORDS = [b"\r\n", b"\0", b"\xff\xfe", b"%", b"%zz", b"-1", b"99999999999999999999", b"[" * 500, b'{"a":' * 100, b"A" * 9000,
         b"Content-Length: 7\r\n", b"\x1b[2J", b"\xc3"]


def spoilt(sample, chance):
    """A request with one to four accidents: cut off, something in its midst, a byte that is another, a part that comes twice."""
    text = bytearray(sample if chance.random() < 0.9 else chance.randbytes(chance.randrange(1, 400)))
    for _ in range(chance.randint(1, 4)):
        at = chance.randrange(len(text) + 1)
        accident = chance.randrange(4)
        if accident == 0:
            del text[max(at, 1):]
        elif accident == 1:
            text[at:at] = chance.choice(WORDS)
        elif accident == 2:
            text[at:at + 1] = chance.randbytes(1)
        else:
            text[at:at] = text[at // 2:at]
    return bytes(text)


def send(host, port, text):
    """Says it all, closes its side, and waits until the server has closed the other one."""
    with socket.create_connection((host, port), timeout=10) as client:
        try:
            client.sendall(text)
            client.shutdown(socket.SHUT_WR)
            while client.recv(65536):
                pass
        except TimeoutError:
            raise
        except OSError:
            pass  # it was not read to its end


@pytest.mark.long
def test_malformed_requests_leave_nothing_behind(build):
    chance = random.Random(20)
    with Herd(build, size=1) as herd:
        herd.start()
        node = herd.nodes[0]
        ports = {name: getattr(node, name) for name in SAMPLES}
        unfinished = []
        for port in ports.values():
            for _ in range(UNFINISHED):
                unfinished.append(socket.create_connection((node.host, port), timeout=5))
                unfinished[-1].sendall(b"POST /config HTTP/1.1\r\nHost: x\r\nConte")
        assert node.get("/primary", timeout=5)[0] == 200
        for client in unfinished:
            client.close()
        sizes = []
        for _ in range(4):
            for name, port in ports.items():
                for _ in range(MALFORMED // 4):
                    send(node.host, port, spoilt(chance.choice(SAMPLES[name]), chance))
            assert node.get("/primary", timeout=5)[0] == 200
            sizes.append(node.own_memory())
        growth = {pid: size - sizes[1][pid] for pid, size in sizes[-1].items()}  # the same processes, or this fails
        print(f"grown in the second half: {growth}")
        assert max(growth.values()) < 2 * MEGABYTE, growth
