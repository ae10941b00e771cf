"""A password as PostgreSQL stores it (RFC 5802, RFC 5803). Ansible's own modules for PostgreSQL are not part of ansible-core."""
import base64
import hashlib
import hmac
import os
import re
import stringprep
import unicodedata
from typing import Callable, Optional

HASH = r"SCRAM-SHA-256\$\d+:[A-Za-z0-9+/=]+\$[A-Za-z0-9+/=]+:[A-Za-z0-9+/=]+"
PROHIBITED = (stringprep.in_table_a1, stringprep.in_table_c21_c22, stringprep.in_table_c3, stringprep.in_table_c4, stringprep.in_table_c5,
              stringprep.in_table_c6, stringprep.in_table_c7, stringprep.in_table_c8, stringprep.in_table_c9)


def prepared(password: str) -> str:
    """SASLprep (RFC 4013). What that refuses, PostgreSQL takes as it is."""
    mapped = "".join(" " if stringprep.in_table_c12(c) else "" if stringprep.in_table_b1(c) else c for c in password)
    if not mapped or any(is_in(c) for c in mapped for is_in in PROHIBITED):
        return password
    leftward = [stringprep.in_table_d1(c) for c in mapped]
    if any(leftward) and (any(map(stringprep.in_table_d2, mapped)) or not (leftward[0] and leftward[-1])):
        return password
    return unicodedata.normalize("NFKC", mapped)


def scram(password: object, like: Optional[str] = None) -> str:
    """With the salt of `like`, if that is such a hash: the two are then equal if the passwords are. A hash stays as it is."""
    if re.fullmatch(HASH, str(password)):
        return str(password)
    former = re.match(r"SCRAM-SHA-256\$(\d+):([^$]+)\$", like or "")
    rounds, salt = (int(former[1]), base64.b64decode(former[2])) if former else (4096, os.urandom(16))
    salted = hashlib.pbkdf2_hmac("sha256", prepared(str(password)).encode(), salt, rounds)
    stored = hashlib.sha256(hmac.digest(salted, b"Client Key", "sha256")).digest()
    parts = [base64.b64encode(part).decode() for part in (salt, stored, hmac.digest(salted, b"Server Key", "sha256"))]
    return "SCRAM-SHA-256${}:{}${}:{}".format(rounds, *parts)


class FilterModule:
    def filters(self) -> dict[str, Callable[..., str]]:
        return {"matriarch_scram": scram}
