"""The clients of the admission table. A client is admitted if the broker lets it describe ACLs."""

import base64
import contextlib
import functools
import hashlib
import hmac
import socket
import ssl
import struct
from dataclasses import dataclass, field

TIMEOUT_S = 60
NO_ERROR, SECURITY_DISABLED = 0, 54


@dataclass(frozen=True)
class Client:
    certificate: str = ""  # a PEM file, relative to the directory of the credentials
    tls12_suites: str = ""  # if set, the client speaks TLS 1.2 only
    tls13_only: bool = False
    mechanism: str = ""
    user: str = ""
    password: str = ""
    claims: dict | None = field(default=None, hash=False)  # how its JWT differs from a valid one
    connections: int = 1  # all of them must be admitted at the same time


def plain(user, password, certificate=""):
    return Client(mechanism="PLAIN", user=user, password=password, certificate=certificate)


def token(**claims):
    return Client(mechanism="OAUTHBEARER", claims=claims)


def string(text):
    return struct.pack(">h", len(text)) + text.encode()


def receive(connection, size):
    received = b""
    while len(received) < size:
        part = connection.recv(size - len(received))
        if not part:
            raise ConnectionError("closed")
        received += part
    return received


def exchange(connection, frame):
    connection.sendall(struct.pack(">i", len(frame)) + frame)
    return receive(connection, struct.unpack(">i", receive(connection, 4))[0])


def request(connection, api_key, version, body):
    return exchange(
        connection, struct.pack(">hhi", api_key, version, 1) + string("admission") + body
    )[4:]


def may_describe_acls(connection):
    any_acl = struct.pack(">bhbhhbb", 1, -1, 1, -1, -1, 1, 1)
    return struct.unpack_from(">h", request(connection, 29, 1, any_acl), 4)[0] in (
        NO_ERROR,
        SECURITY_DISABLED,
    )


def sasl_step(connection, message):
    response = request(connection, 36, 0, struct.pack(">i", len(message)) + message)
    error, message_size = struct.unpack_from(">hh", response)
    if error != NO_ERROR:
        raise ConnectionError("authentication failed")
    return response[4 + max(message_size, 0) + 4 :]


def authenticate_scram(connection, client):
    first = f"n={client.user},r=nonce"
    challenge = sasl_step(connection, f"n,,{first}".encode()).decode()
    fields = dict(part.split("=", 1) for part in challenge.split(","))
    salted = hashlib.pbkdf2_hmac(
        "sha256", client.password.encode(), base64.b64decode(fields["s"]), int(fields["i"])
    )
    key, final = hmac.digest(salted, b"Client Key", "sha256"), f"c=biws,r={fields['r']}"
    signature = hmac.digest(
        hashlib.sha256(key).digest(), f"{first},{challenge},{final}".encode(), "sha256"
    )
    sasl_step(
        connection,
        final.encode()
        + b",p="
        + base64.b64encode(bytes(a ^ b for a, b in zip(key, signature, strict=True))),
    )


def authenticate(connection, client, credentials):
    if request(connection, 17, 1, string(client.mechanism))[:2] != bytes(2):
        raise ConnectionError("the mechanism is not enabled")
    if client.mechanism == "PLAIN":
        sasl_step(connection, f"\0{client.user}\0{client.password}".encode())
    elif client.mechanism == "SCRAM-SHA-256":
        authenticate_scram(connection, client)
    elif sasl_step(connection, f"n,,\1auth=Bearer {credentials.token(client.claims)}\1\1".encode()):
        raise ConnectionError("the token is rejected")  # RFC 7628 reports this in a challenge.


@functools.cache
def tls_context(client, credentials):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    context.set_ciphers((client.tls12_suites or "DEFAULT") + ":@SECLEVEL=0")
    if client.tls12_suites:
        context.maximum_version = ssl.TLSVersion.TLSv1_2
    if client.tls13_only:
        context.minimum_version = ssl.TLSVersion.TLSv1_3
    if client.certificate:
        context.load_cert_chain(credentials.directory / client.certificate)
    return context


def is_admitted(client, address, uses_tls, credentials):
    """A timeout is not a rejection: it is raised, and fails the test."""
    context = tls_context(client, credentials) if uses_tls else None
    with contextlib.ExitStack() as connections:
        for _ in range(client.connections):
            connection = connections.enter_context(socket.create_connection(address, TIMEOUT_S))
            try:
                if context:
                    connection = connections.enter_context(context.wrap_socket(connection))
                if client.mechanism:
                    authenticate(connection, client, credentials)
                if not may_describe_acls(connection):
                    return False
            except ConnectionError, ssl.SSLError:
                return False
        return True
