"""Creates the certificates, stores and tokens of the admission table in a directory."""

import base64
import hashlib
import hmac
import json
import os
import ssl
import struct
import subprocess
import time

import chains

STORE_PASSWORD = "secret1"
EC_KEY = "ec -pkeyopt ec_paramgen_curve:P-256"
CA = "basicConstraints=critical,CA:true"
CLIENT = "extendedKeyUsage=clientAuth"

# name: (issuer, subject, extensions)
CERTIFICATES = {
    "root": (None, "/CN=root", CA),
    "other-root": (None, "/CN=other-root", CA),
    "middle": ("root", "/CN=middle", CA),
    "broker": ("middle", "/CN=broker", "subjectAltName=IP:127.0.0.1"),
    "alice": ("root", "/OU=Users/CN=Alice", CLIENT),
    "stranger": ("other-root", "/OU=Users/CN=Alice", CLIENT),
    "self-signed": (None, "/OU=Users/CN=Alice", CLIENT),
    "issued-by-client": ("alice", "/CN=mallory", CLIENT),
    "expired": ("root", "/CN=expired", CLIENT),
    "server-only": ("root", "/CN=server-only", "extendedKeyUsage=serverAuth"),
    "key-agreement": ("root", "/CN=key-agreement", "keyUsage=keyAgreement"),
    "no-subject": ("root", "/", "subjectAltName=critical,URI:spiffe://example.com/app"),
    "equals": ("root", "/OU=team=pay/CN=app", CLIENT),
    "hash": ("root", "/OU=Shop #2/CN=app", CLIENT),
    "multi-valued": ("root", "/O=x/CN=b+OU=a", CLIENT),
    "umlaut": ("root", "/OU=Users/CN=Özil", CLIENT),
    "nested-cn": ("root", "/O=CN=alice/CN=eve", CLIENT),
}


def base64_url(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def scram_credential(password):
    """The value of SCRAM-SHA-256 in /config/users/<name>."""
    salt = b"salt"
    salted = hashlib.pbkdf2_hmac("sha256", password.encode(), salt, 4096)
    stored = hashlib.sha256(hmac.digest(salted, b"Client Key", "sha256")).digest()
    parts = {
        "salt": salt,
        "stored_key": stored,
        "server_key": hmac.digest(salted, b"Server Key", "sha256"),
    }
    return (
        "".join(f"{name}={base64.b64encode(value).decode()}," for name, value in parts.items())
        + "iterations=4096"
    )


class Credentials:
    """<name>.crt is a certificate, and <name>.pem is its key followed by its chain."""

    def __init__(self, directory, chain_groups):
        self.directory = directory
        for name, (issuer, subject, extensions) in CERTIFICATES.items():
            self._issue(name, issuer, subject, extensions)
        export = f"pkcs12 -export -passout pass:{STORE_PASSWORD}"
        self._openssl(f"{export} -in broker.pem -name broker -out broker.p12")
        self._openssl(f"{export} -nokeys -in root.crt -out unmarked.p12")
        self._write_jks("root.jks", trusted=["root"])
        self._write_jks("key-entry.jks", chain=["broker", "middle", "root"])
        self._openssl(
            f"pkcs8 -topk8 -in broker.key -v1 PBE-SHA1-3DES -passout pass:{STORE_PASSWORD} "
            "-out encrypted.key"
        )
        (directory / "encrypted.pem").write_text(
            self.text("encrypted.key") + self.text("broker.chain")
        )
        chain_files = chains.ChainFiles(directory, self._openssl)
        for group in chain_groups:
            chain_files.write(group)
        self._openssl("genrsa -out other-token.key 2048")
        modulus = bytes.fromhex(
            self._openssl("rsa -in broker.key -noout -modulus").decode().split("=")[1]
        )
        key = {
            "kty": "RSA",
            "kid": "k",
            "use": "sig",
            "alg": "RS256",
            "n": base64_url(modulus),
            "e": "AQAB",
        }
        (directory / "jwks.json").write_text(json.dumps({"keys": [key]}))
        (directory / "no-tls13.security").write_text("jdk.tls.disabledAlgorithms=TLSv1.3\n")
        (directory / "dns.security").write_text("networkaddress.cache.ttl=30\n")

    def text(self, name):
        return (self.directory / name).read_text()

    def token(self, changes):
        """A JWT for alice. A change to None removes the claim. Integers are seconds from now."""
        claims = {
            "sub": "alice",
            "iss": "issuer",
            "aud": "kafka",
            "iat": -3600,
            "exp": 3600,
            **changes,
        }
        key = claims.pop("key", "broker.key")
        now = int(time.time())
        claims = {
            name: now + value if isinstance(value, int) else value
            for name, value in claims.items()
            if value is not None
        }
        header = {"alg": "RS256" if key else "none", "kid": "k"}
        signed = ".".join(base64_url(json.dumps(part).encode()) for part in (header, claims))
        return (
            signed
            + "."
            + (
                base64_url(self._openssl(f"dgst -sha256 -sign {key}", stdin=signed.encode()))
                if key
                else ""
            )
        )

    def _openssl(self, command, *more, stdin=None):
        return subprocess.run(
            ["openssl", *command.split(), *more],
            input=stdin,
            cwd=self.directory,
            # `openssl x509` would spend most of its time on loading the machine's CAs.
            env={**os.environ, "SSL_CERT_FILE": os.devnull},
            check=True,
            capture_output=True,
        ).stdout

    def _issue(self, name, issuer, subject, extensions):
        (self.directory / "extensions").write_text(extensions + "\n")
        key = "rsa:2048" if name == "broker" else EC_KEY
        self._openssl(
            f"req -new -utf8 -newkey {key} -nodes -keyout {name}.key -out {name}.csr -subj", subject
        )
        signer = (
            f"-CA {issuer}.crt -CAkey {issuer}.key -CAcreateserial"
            if issuer
            else f"-signkey {name}.key"
        )
        self._openssl(
            f"x509 -req -in {name}.csr {signer} -days {0 if name == 'expired' else 30} "
            f"-extfile extensions -out {name}.crt"
        )
        chain = self.text(f"{name}.crt") + (self.text(f"{issuer}.chain") if issuer else "")
        (self.directory / f"{name}.chain").write_text(chain)
        (self.directory / f"{name}.pem").write_text(self.text(f"{name}.key") + chain)

    def _write_jks(self, name, trusted=(), chain=()):
        """The key of the key entry is a placeholder, because a truststore's keys are never
        decrypted.
        """

        def text(value):
            return struct.pack(">H", len(value)) + value.encode()

        def certificate(of):
            der = ssl.PEM_cert_to_DER_cert(self.text(f"{of}.crt"))
            return text("X.509") + struct.pack(">I", len(der)) + der

        entries = [
            struct.pack(">I", 2) + text(each) + bytes(8) + certificate(each) for each in trusted
        ]
        if chain:
            entries.append(
                struct.pack(">I", 1)
                + text("key")
                + bytes(8)
                + struct.pack(">II", 0, len(chain))
                + b"".join(map(certificate, chain))
            )
        body = struct.pack(">III", 0xFEEDFEED, 2, len(entries)) + b"".join(entries)
        digest = hashlib.sha1(
            STORE_PASSWORD.encode("utf-16-be") + b"Mighty Aphrodite" + body
        ).digest()
        (self.directory / name).write_bytes(body + digest)
