"""A login by PostgreSQL's protocol itself. libpq sends no empty password, and cannot pause before the password; other drivers can."""
import base64
import hashlib
import hmac
import struct

AUTHENTICATION_OK, MD5, SASL = 0, 5, 10


class BareLogin:
    """Begins a login on a connected socket."""

    def __init__(self, connection, user, database):
        self.connection, self.user, self.stream = connection, user, connection.makefile("rb")
        self.send(b"", struct.pack("!I", 3 << 16) + f"user\0{user}\0database\0{database}\0\0".encode())
        self.method, self.salt = self.request()

    def send(self, kind, body):
        self.connection.sendall(kind + struct.pack("!I", len(body) + 4) + body)

    def request(self):
        """The code and data of the next authentication request. The code is None for a refusal."""
        head = self.stream.read(5)
        if head[:1] != b"R":
            return None, b""
        body = self.stream.read(int.from_bytes(head[1:]) - 4)
        return int.from_bytes(body[:4]), body[4:]

    def is_accepted_with(self, password):
        with self.connection, self.stream:
            if self.method == MD5:
                stored = hashlib.md5((password + self.user).encode()).hexdigest()
                self.send(b"p", b"md5" + hashlib.md5(stored.encode() + self.salt).hexdigest().encode() + b"\0")
            elif self.method != SASL or not self.passes_scram(password):
                return self.method == AUTHENTICATION_OK
            return self.request()[0] == AUTHENTICATION_OK

    def passes_scram(self, password):
        """RFC 5802."""
        first = b"n=,r=nonce"
        self.send(b"p", b"SCRAM-SHA-256\0" + struct.pack("!I", len(first) + 3) + b"n,," + first)
        code, challenge = self.request()
        if code is None:
            return False
        told = dict(part.split(b"=", 1) for part in challenge.split(b","))
        key = hmac.digest(hashlib.pbkdf2_hmac("sha256", password.encode(), base64.b64decode(told[b"s"]), int(told[b"i"])), b"Client Key", "sha256")
        final = b"c=biws,r=" + told[b"r"]
        signature = hmac.digest(hashlib.sha256(key).digest(), b",".join((first, challenge, final)), "sha256")
        self.send(b"p", final + b",p=" + base64.b64encode(bytes(a ^ b for a, b in zip(key, signature))))
        return self.request()[0] is not None
