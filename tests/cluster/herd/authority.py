"""Certificates for servers and their clients."""
import datetime
import ipaddress

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat


def publish(path, content):
    """Replaces a file in one step, for everybody to read. Returns its name."""
    made = path.with_suffix(".new")
    made.write_bytes(content)
    made.chmod(0o644)
    return str(made.replace(path))


class Authority:
    """Its own certificate is in `file`."""

    def __init__(self, directory, name="authority"):
        self.directory, self.key = directory, ec.generate_private_key(ec.SECP256R1())
        self.subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)])
        self.file = publish(directory / f"{name}.crt", self.sign(self.subject, self.key, x509.BasicConstraints(ca=True, path_length=None), 2))

    def sign(self, subject, key, extension, days_left):
        now, day = datetime.datetime.now(datetime.timezone.utc), datetime.timedelta(days=1)
        draft = x509.CertificateBuilder().issuer_name(self.subject).subject_name(subject).public_key(key.public_key()).serial_number(x509.random_serial_number())
        draft = draft.not_valid_before(now - 2 * day).not_valid_after(now + days_left * day).add_extension(extension, critical=False)
        return draft.sign(self.key, hashes.SHA256()).public_bytes(Encoding.PEM)

    def issue(self, name, address="127.0.0.1", user=None, expired=False):
        """One file with certificate and key, which replaces an earlier one of that name. `user` is its common name."""
        key = ec.generate_private_key(ec.SECP256R1())
        subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME if user else x509.NameOID.ORGANIZATION_NAME, user or name)])
        certificate = self.sign(subject, key, x509.SubjectAlternativeName([x509.IPAddress(ipaddress.ip_address(address))]), -1 if expired else 2)
        return publish(self.directory / f"{name}.pem", certificate + key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))
