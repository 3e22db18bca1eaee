"""The certificate chains of the admission table, and the code that creates them.

Each group is one row, and each chain is one client of it. A chain has CAs of its own, so the
truststore of a row can hold the trusted certificates of all its chains. The groups in EXCEPTIONS
are named after the exceptions in protocol/security/certificate_path.h.
"""

from dataclasses import dataclass, replace


@dataclass(frozen=True)
class Certificate:
    issuer: str = ""  # the label of another certificate of the chain; empty if it is self-signed
    extensions: str | None = ""  # lines in OpenSSL's syntax; None for X.509 version 1
    subject: str = ""  # follows /O=<chain>; by default /OU=<label>
    key: str = ""  # certificates with the same value share their key; by default the label
    is_expired: bool = False
    digest: str = "sha256"


@dataclass(frozen=True)
class Chain:
    certificates: dict  # by label, each after its issuer; the client's has the label "leaf"
    trusted: str = "root"
    sent: str = ""  # by default all that are not trusted, from the leaf upwards

    def having(self, label, **changes):
        changed = replace(self.certificates[label], **changes)
        return replace(self, certificates={**self.certificates, label: changed})


CA = "basicConstraints=critical,CA:true\n"
NO_KEY_IDS = "subjectKeyIdentifier=none\nauthorityKeyIdentifier=none\n"
BY_SERIAL = "authorityKeyIdentifier=keyid,issuer:always\n"
UNKNOWN_CRITICAL = "1.2.3.4=critical,ASN1:NULL\n"
NO_MAPPING = "policyConstraints=inhibitPolicyMapping:0\n"
NEEDS_POLICY = "policyConstraints=critical,requireExplicitPolicy:0\n"
POLICY, OTHER_POLICY = "certificatePolicies=1.2.3.4\n", "certificatePolicies=1.2.3.5\n"
ANY_POLICY = "certificatePolicies=2.5.29.32.0\n"
REPEATED_POLICY = "certificatePolicies=1.2.3.4,1.2.3.4\n"
MAPPING = "policyMappings=1.2.3.4:1.2.3.5\n"
ADDRESS_BLOCK = "sbgp-ipAddrBlock=IPv4:127.0.0.0/8\n"
ROOT = Certificate("", CA)


def line(*extensions, common_name="app"):
    """A chain with these extensions, from the root over ca1, ca2 and so on down to the leaf."""
    labels = ["root", *(f"ca{n}" for n in range(1, len(extensions) - 1)), "leaf"]
    certificates = map(Certificate, ["", *labels[:-1]], extensions, strict=True)
    chain = Chain(dict(zip(labels, certificates, strict=True)))
    return chain.having("leaf", subject=f"/CN={common_name}")


def permits(names):
    return f"{CA}nameConstraints=critical,permitted;{names}\n"


def excludes(names):
    return f"{CA}nameConstraints=critical,excluded;{names}\n"


def with_second(chain, label, sent="", trusted="root", **changes):
    """Adds the certificate "second", which has the name and by default the key of `label`."""
    second = replace(chain.certificates[label], **{"subject": f"/OU={label}", "key": label})
    return Chain({**chain.certificates, "second": replace(second, **changes)}, trusted, sent)


def rollover(extensions):
    """The root's old key certifies its new key, which has signed the leaf."""
    chain = line(CA + extensions, CA + extensions, extensions)
    return chain.having("ca1", subject="/OU=root")


def pinned(chain):
    return replace(chain, trusted="leaf", sent="leaf")


DIRECT, INDIRECT = line(CA, ""), line(CA, CA, "")
ANONYMOUS = line(CA + NO_KEY_IDS, CA + NO_KEY_IDS, NO_KEY_IDS)
NAMESAKE = line(CA, None).having("leaf", subject="/OU=root")
CROSS_SIGNED = replace(INDIRECT, certificates={"former": ROOT, **INDIRECT.certificates})
TEAM, RANGE = permits("DNS:team.test"), permits("IP:127.1.0.0/255.255.0.0")

EXCEPTIONS = {
    "pinned certificate": {
        "issued": pinned(DIRECT),
        "expired": pinned(DIRECT.having("leaf", is_expired=True)),
        "for-servers": pinned(line(CA, "extendedKeyUsage=serverAuth")),
        "unknown-critical": pinned(line(CA, UNKNOWN_CRITICAL)),
        "self-signed": pinned(DIRECT.having("leaf", issuer="")),
        "impostor": with_second(
            DIRECT.having("leaf", issuer=""), "leaf", "leaf", "second", subject="/CN=app", key="x"
        ),
    },
    "trust anchor": {
        "expired": DIRECT.having("root", is_expired=True),
        "unknown-critical": line(CA + UNKNOWN_CRITICAL, ""),
        "intermediate": replace(INDIRECT, trusted="ca1", sent="leaf"),
        "expired-intermediate": replace(INDIRECT.having("ca1", is_expired=True), trusted="ca1"),
        "sha1": DIRECT.having("root", digest="sha1"),
        "for-a-policy": line(CA + POLICY + NEEDS_POLICY, ""),
        "expired-ca": INDIRECT.having("ca1", is_expired=True),
        "expired-leaf": DIRECT.having("root", is_expired=True).having("leaf", is_expired=True),
    },
    "issuer by name": {
        "any-order": replace(line(CA, CA, CA, ""), sent="leaf root ca1 ca2"),
        "two-anchors": with_second(ANONYMOUS, "root", "leaf ca1", "second root", key="x"),
        "two-anchors-reversed": with_second(ANONYMOUS, "root", "leaf ca1", "root second", key="x"),
        "two-keys": with_second(ANONYMOUS, "ca1", "leaf second ca1", key="x"),
        "expired-twin": with_second(INDIRECT, "ca1", "leaf second ca1", is_expired=True),
        "cross-signed": with_second(CROSS_SIGNED, "ca1", "leaf second ca1", issuer="former"),
        "reissued-ca": with_second(line(CA, CA, BY_SERIAL), "ca1", "leaf second"),
        "namesake": NAMESAKE,
        "namesake-of-ca": ANONYMOUS.having("leaf", subject="/OU=ca1"),
        "rollover": rollover(""),
        "rollover-without-ids": rollover(NO_KEY_IDS),
        "rollover-below-path-length": rollover(NO_KEY_IDS).having(
            "root", extensions="basicConstraints=CA:true,pathlen:0\n" + NO_KEY_IDS
        ),
        "namesake-with-authority-id": line(CA, "subjectKeyIdentifier=none").having(
            "leaf", subject="/OU=root"
        ),
        "reissued-anchor": with_second(line(CA, BY_SERIAL), "root", "leaf", "second"),
        "other-anchor": with_second(ANONYMOUS, "root", "leaf ca1 root", "second", key="x"),
        "other-ca": with_second(ANONYMOUS, "ca1", "leaf second", key="x"),
        "self-signed-namesake": NAMESAKE.having("leaf", issuer=""),
        "expired-namesake": line(CA, NO_KEY_IDS).having(
            "leaf", subject="/OU=root", is_expired=True
        ),
        "missing-ca": replace(INDIRECT, sent="leaf"),
    },
    "key usage": {
        "any": line(CA, "extendedKeyUsage=anyExtendedKeyUsage"),
        "ca-for-servers": line(CA, CA + "extendedKeyUsage=serverAuth", ""),
        "root-for-servers": line(CA + "extendedKeyUsage=critical,serverAuth", ""),
        "for-servers": line(CA, "extendedKeyUsage=serverAuth"),
        "for-netscape-servers": line(CA, "nsCertType=server"),
        "key-agreement": line(CA, "keyUsage=keyAgreement"),
    },
    "unused policies": {
        "repeated": line(CA, CA + REPEATED_POLICY, REPEATED_POLICY),
        "repeated-but-not-required-one": line(
            CA, CA + OTHER_POLICY + NEEDS_POLICY, REPEATED_POLICY
        ),
    },
    "unmarked anchor": {
        "marked": DIRECT,
        "version-1": line(None, None),
        "key-cert-sign": line("keyUsage=digitalSignature,keyCertSign", ""),
        "netscape-ca": line("nsCertType=sslCA", ""),
        "not-a-ca": line("basicConstraints=CA:false", ""),
        "may-not-sign": line(CA + "keyUsage=digitalSignature", ""),
    },
    "common name": {
        "within": line(CA, TEAM, "", common_name="app.team.test"),
        "label-within": line(CA, permits("DNS:app"), ""),
        "address-within": line(CA, RANGE, "", common_name="127.1.0.1"),
        "not-a-host-name": line(CA, TEAM, "", common_name="Alice Smith"),
        "beside-dns-name": line(CA, TEAM, "subjectAltName=DNS:app.team.test"),
        "beside-address": line(CA, RANGE, "subjectAltName=IP:127.1.0.1", common_name="127.2.0.1"),
        "label-below-range": line(CA, RANGE, ""),
        "label-below-anchor": line(TEAM, ""),
        "outside": line(CA, TEAM, "", common_name="app.other.test"),
        "label": line(CA, TEAM, ""),
        "label-of-version-1": line(CA, TEAM, None),
        "label-two-below": line(CA, TEAM, CA, ""),
        "label-beside-address": line(CA, TEAM, "subjectAltName=IP:127.0.0.1"),
        "label-with-policy-constraints": line(CA, TEAM, NO_MAPPING),
        "label-below-policy-constraints": line(CA, TEAM + NO_MAPPING, ""),
        "label-of-a-ca": line(CA, TEAM, CA, "", common_name="app.team.test").having(
            "ca2", subject="/CN=issuing"
        ),
        "excluded-label": line(CA, excludes("DNS:app"), ""),
        "address": line(CA, RANGE, "", common_name="127.2.0.1"),
        "address-beside-dns-name": line(
            CA, RANGE, "subjectAltName=DNS:app.test", common_name="127.2.0.1"
        ),
        "excluded-address": line(CA, excludes("IP:::/ffff::"), "", common_name="::1"),
    },
    "critical extension": {
        "crl": line(CA, "crlDistributionPoints=URI:file:///crl"),
        "critical-crl": line(CA, "crlDistributionPoints=critical,URI:file:///crl"),
        "critical-crl-of-ca": line(CA, CA + "crlDistributionPoints=critical,URI:file:///crl", ""),
        "critical-ocsp": line(CA, "noCheck=critical,ignored"),
        "addresses": line(CA + ADDRESS_BLOCK, ADDRESS_BLOCK),
        "critical-addresses": line(CA + ADDRESS_BLOCK, ADDRESS_BLOCK.replace("=", "=critical,")),
        "critical-as-numbers": line(
            CA + "sbgp-autonomousSysNum=AS:64512", "sbgp-autonomousSysNum=critical,AS:64512"
        ),
        "unknown": line(CA, UNKNOWN_CRITICAL),
        "unknown-of-ca": line(CA, CA + UNKNOWN_CRITICAL, ""),
    },
}

GROUPS = {
    **EXCEPTIONS,
    "issuers": {
        "eight": line(*[CA] * 9, ""),
        "within-path-length": line(CA, "basicConstraints=CA:true,pathlen:1", CA, ""),
        "beyond-path-length": line(CA, "basicConstraints=CA:true,pathlen:0", CA, ""),
        "version-1": line(CA, None, None),
        "key-cert-sign": line(CA, "keyUsage=keyCertSign", ""),
        "not-a-ca": line(CA, "basicConstraints=CA:false", ""),
        "may-not-sign": line(CA, CA + "keyUsage=digitalSignature", ""),
    },
    "name constraints": {
        "dns": line(CA, TEAM, "subjectAltName=DNS:a.team.test"),
        "leading-dot": line(CA, permits("DNS:.team.test"), "subjectAltName=DNS:a.team.test"),
        "other-dns": line(CA, TEAM, "subjectAltName=DNS:a.team.test,DNS:other.test"),
        "excluded-dns": line(CA, excludes("DNS:team.test"), "subjectAltName=DNS:a.team.test"),
        "other-address": line(CA, RANGE, "subjectAltName=IP:127.2.0.1"),
        "email": line(CA, permits("email:team.test"), "subjectAltName=email:a@team.test"),
        "other-email": line(CA, permits("email:team.test"), "subjectAltName=email:a@other.test"),
        "uri": line(CA, permits("URI:team.test"), "subjectAltName=URI:spiffe://team.test/a"),
        "other-uri": line(CA, permits("URI:team.test"), "subjectAltName=URI:spiffe://other.test/a"),
        "other-subject": line(CA, permits("dirName:team") + "[team]\nO=team", ""),
    },
    "policies": {
        "not-required": line(CA, CA + POLICY, OTHER_POLICY),
        "required": line(CA, CA + POLICY + NEEDS_POLICY, POLICY),
        "any": line(CA, CA + ANY_POLICY + NEEDS_POLICY, POLICY),
        "mapped": line(CA, CA + POLICY + MAPPING + NEEDS_POLICY, OTHER_POLICY),
        "required-later": line(CA, CA + "policyConstraints=requireExplicitPolicy:2", ""),
        "required-of-a-ca-for-servers": line(
            CA, CA + POLICY + NEEDS_POLICY + "extendedKeyUsage=serverAuth", POLICY
        ),
        "none": line(CA, CA + POLICY + NEEDS_POLICY, ""),
        "other": line(CA, CA + POLICY + NEEDS_POLICY, OTHER_POLICY),
        "none-in-ca": line(CA, CA + NEEDS_POLICY, POLICY),
        "required-by-leaf": line(CA, NEEDS_POLICY),
        "inhibited-any": line(
            CA, CA + POLICY + NEEDS_POLICY + "inhibitAnyPolicy=critical,0", ANY_POLICY
        ),
        "inhibited-mapping": line(
            CA,
            CA + POLICY + "policyConstraints=requireExplicitPolicy:0,inhibitPolicyMapping:0",
            CA + POLICY + MAPPING,
            OTHER_POLICY,
        ),
        "mapping-of-any": line(CA, CA + ANY_POLICY + "policyMappings=2.5.29.32.0:1.2.3.4", POLICY),
    },
    "OpenSSL is stricter": {
        "sha1": DIRECT.having("leaf", digest="sha1"),
        "beyond-path-length-of-anchor": line("basicConstraints=CA:true,pathlen:0", CA, ""),
        "beyond-names-of-anchor": line(TEAM, "subjectAltName=DNS:other.test"),
        "beyond-addresses": line(CA, ADDRESS_BLOCK),
        "inhibited-any": line(CA, CA + POLICY + NEEDS_POLICY + "inhibitAnyPolicy=0", ANY_POLICY),
    },
    "Java is stricter": {
        "eleven-certificates": replace(DIRECT, sent="leaf" + " root" * 10),
        "critical-policy-with-notice": line(
            CA, "certificatePolicies=critical,@p\n[p]\npolicyIdentifier=1.2.3.4\nCPS=file:///cps"
        ),
    },
}


def file_stem(group, chain=""):
    return f"{group} {chain}".strip().replace(" ", "_")


class ChainFiles:
    """Writes <group>.crt with the trusted certificates, and <group>_<chain>.pem for each client.

    `openssl` runs a command in the directory, and returns its output.
    """

    def __init__(self, directory, openssl):
        self.directory = directory
        self.openssl = openssl
        # Since OpenSSL 3.2, certificates have version 3 unless an option says otherwise.
        is_old = openssl("version").split()[1].startswith((b"3.0.", b"3.1."))
        self.version_1_option = "" if is_old else "-x509v1"

    def write(self, group):
        trusted = ""
        for name, chain in GROUPS[group].items():
            stem = file_stem(group, name)
            texts = {label: self._issue(stem, chain, label) for label in chain.certificates}
            anchors = chain.trusted.split()
            sent = chain.sent.split() or [each for each in reversed(texts) if each not in anchors]
            key = (self.directory / self._key(chain, "leaf")).read_text()
            (self.directory / f"{stem}.pem").write_text(key + "".join(texts[each] for each in sent))
            trusted += "".join(texts[each] for each in anchors)
        (self.directory / f"{file_stem(group)}.crt").write_text(trusted)

    def _key(self, chain, label):
        """Chains share their keys, which saves time. Their names keep them apart."""
        name = f"chain-{chain.certificates[label].key or label}.key"
        if not (self.directory / name).exists():
            self.openssl(f"genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out {name}")
            self.openssl(f"pkey -in {name} -pubout -out {name}.public")
        return name

    def _issue(self, stem, chain, label):
        spec, key = chain.certificates[label], self._key(chain, label)
        signer = spec.issuer and (
            f"-CA chain-{spec.issuer}.crt -CAkey {self._key(chain, spec.issuer)}"
        )
        if spec.extensions is None:
            command = (
                f"req -new -x509 {self.version_1_option} -config /dev/null -key {key} {signer}"
            )
        else:
            (self.directory / "extensions").write_text("nsComment=test\n" + spec.extensions + "\n")
            command = "x509 -new -extfile extensions "
            command += f"-force_pubkey {key}.public {signer}" if signer else f"-key {key}"
        self.openssl(
            f"{command} -{spec.digest} -days {0 if spec.is_expired else 30} "
            f"-out chain-{label}.crt -subj",
            f"/O={stem}{spec.subject or f'/OU={label}'}",
        )
        return (self.directory / f"chain-{label}.crt").read_text()
