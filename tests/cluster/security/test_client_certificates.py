"""Standbys that log in with a certificate whose key has a password."""
import shutil
from pathlib import Path

from cryptography.hazmat.primitives.serialization import BestAvailableEncryption, Encoding, PrivateFormat, load_pem_private_key
from herd import system
from herd.authority import Authority
from herd.cluster import Herd
from herd.node import PASSWORDS

SECRET = "of the 'key' #1"


def for_its_owner(path):
    shutil.chown(path, path.parent.stat().st_uid)
    path.chmod(0o600)
    return str(path)


def locked_key_of(certificate):
    key, file = load_pem_private_key(Path(certificate).read_bytes(), None), Path(certificate).with_suffix(".key")
    file.write_bytes(key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, BestAvailableEncryption(SECRET.encode())))
    return for_its_owner(file)


def programs_that_note_a_copy(directory):
    for program in system.POSTGRES_BIN.iterdir():
        (directory / program.name).symlink_to(program)
    wrapper = directory / "pg_basebackup"
    wrapper.unlink()
    wrapper.write_text(f'#!/bin/sh\necho "$@" >> {directory}/arguments\nexec {system.POSTGRES_BIN}/pg_basebackup "$@"\n')
    wrapper.chmod(0o755)
    return str(directory)


def test_the_password_of_the_key_is_in_no_arguments(build):
    with Herd(build, scope="certified") as herd:
        directory = system.owned_directory(herd.work / "site")
        authority = Authority(directory)
        server, client = for_its_owner(Path(authority.issue("server"))), authority.issue("client", user="replication")
        login = {"username": "replication", "sslmode": "verify-ca", "sslrootcert": authority.file, "sslcert": client, "sslkey": locked_key_of(client),
                 "sslpassword": SECRET}
        herd.dynamic["postgresql"] = {"parameters": {"ssl": "on", "ssl_cert_file": server, "ssl_key_file": server, "ssl_ca_file": authority.file}}
        section = {"bin_dir": programs_that_note_a_copy(directory),
                   "authentication": {"superuser": {"username": "postgres", "password": PASSWORDS["superuser"]}, "replication": login},
                   "pg_hba": ["local all all trust", "hostssl replication replication all cert", "host all all all scram-sha-256"]}
        for node in herd.nodes:
            node.extra = {"postgresql": section}
        herd.start(90)
        assert herd.leader().query("SELECT DISTINCT client_dn FROM pg_stat_ssl JOIN pg_stat_replication USING (pid)") == [("/CN=replication",)]
        arguments = (directory / "arguments").read_text()
        assert "sslkey" in arguments and "#1" not in arguments
        assert not [node.name for node in herd.nodes if " #1" in node.log.read_text()]
