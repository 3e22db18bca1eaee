"""The rows of the admission table: a broker's configuration, and the clients that try it.

Every broker has a PLAINTEXT listener INTERNAL, and the listener CLIENT that the row is about. In
values, <dir> is the directory of the credentials, and <file:name> is the content of a file there.
"""

import json
from dataclasses import dataclass, field, replace
from pathlib import Path

import chains
from clients import Client, plain, token
from credentials import STORE_PASSWORD, scram_credential

FIXTURES = Path("protocol/security/testdata").resolve()
LISTENER = "listener.name.client."
SECURITY = "org.apache.kafka.common.security."
PLAIN_MODULE = SECURITY + "plain.PlainLoginModule required"
SCRAM_MODULE = SECURITY + "scram.ScramLoginModule required"
CUSTOM = "com.example.Custom"


@dataclass(frozen=True)
class Setup:
    protocol: str
    keys: dict
    clients: dict
    host: str = "127.0.0.1"
    jvm_options: tuple = ()
    jaas_file: str = ""
    znodes: dict = field(default_factory=dict)
    chain_group: str = ""  # the group of chains.py whose files it needs

    def having(self, keys=None, **more):
        """A key with the value None is removed."""
        merged = {
            name: value
            for name, value in {**self.keys, **(keys or {})}.items()
            if value is not None
        }
        return replace(self, keys=merged, **more)


def spellings(setup, key, value, wrong, mechanism=None):
    """The key under each prefix with and without a blank, in other letter case, wrong, empty and
    absent.
    """
    prefixes = ["", LISTENER, "listener.name.CLIENT."] + (
        [f"{LISTENER}{mechanism}."] if mechanism else []
    )
    if key in AUTHORIZER.keys or key == "allow.everyone.if.no.acl.found":
        prefixes = [""]
    absent = setup.having({prefix + key: None for prefix in prefixes})
    yield f"{key} absent", absent
    for prefix in prefixes:
        yield f"{prefix}{key}", absent.having({prefix + key: value})
        yield f"{prefix}{key} with a blank", absent.having({prefix + key: value + " "})
    usual = (prefixes[-1] if mechanism else prefixes[1 % len(prefixes)]) + key
    if "<" not in value and value != value.swapcase():
        yield f"{usual} in other case", absent.having({usual: value.swapcase()})
    yield f"{usual} wrong", absent.having({usual: wrong})
    yield f"{usual} empty", absent.having({usual: ""})


def certificates(*names):
    return {name: Client(certificate=f"{name}.pem") for name in names}


def acls(*entries):
    """Entries of (permission, principal, host) for Describe on the cluster."""
    listed = [
        {"permissionType": permission, "principal": who, "host": host, "operation": "Describe"}
        for permission, who, host in entries
    ]
    return {"/kafka-acl/Cluster/kafka-cluster": json.dumps({"version": 1, "acls": listed})}


def stored(config, entity="brokers/1"):
    return {f"/config/{entity}": json.dumps({"version": 1, "config": config})}


def store(use, path, kind, password=STORE_PASSWORD):
    return {
        f"ssl.{use}.location": str(path),
        f"ssl.{use}.type": kind,
        f"ssl.{use}.password": password,
    }


KEYSTORE = store("keystore", "<dir>/broker.pem", "PEM", None)
TLS = Setup("SSL", {}, {"anonymous": Client(), **certificates("alice", "stranger")}).having(
    KEYSTORE
)
MTLS = TLS.having(
    {**store("truststore", "<dir>/root.crt", "PEM", None), "ssl.client.auth": "required"}
)
SUITES = TLS.having(
    clients={
        "any": Client(),
        "tls13": Client(tls13_only=True),
        "ecdhe-gcm": Client(tls12_suites="ECDHE-RSA-AES256-GCM-SHA384"),
        "ecdhe-cbc": Client(tls12_suites="ECDHE-RSA-AES128-SHA"),
        "not-in-java": Client(
            tls12_suites=(
                "ECDHE-RSA-NULL-SHA:ECDHE-RSA-CAMELLIA128-SHA256:AECDH-AES128-SHA:ECDHE-ARIA128-GCM-SHA256"
            )
        ),
    }
)
PLAIN_JAAS = LISTENER + "plain.sasl.jaas.config"
SASL = Setup(
    "SASL_PLAINTEXT",
    {
        "sasl.enabled.mechanisms": "PLAIN",
        PLAIN_JAAS: PLAIN_MODULE + ' user_alice="pw" user_bob="pw";',
        LISTENER + "scram-sha-256.sasl.jaas.config": SCRAM_MODULE + ";",
    },
    {
        "anonymous": Client(),
        "alice": plain("alice", "pw"),
        "wrong-password": plain("alice", "PW"),
        "scram": Client(mechanism="SCRAM-SHA-256", user="carol", password="pw"),
    },
    znodes=stored({"SCRAM-SHA-256": scram_credential("pw")}, "users/carol"),
)
VALIDATOR = SECURITY + "oauthbearer.OAuthBearerValidatorCallbackHandler"
OAUTH = Setup(
    "SASL_PLAINTEXT",
    {
        "sasl.enabled.mechanisms": "OAUTHBEARER",
        LISTENER + "oauthbearer.sasl.jaas.config": SECURITY
        + "oauthbearer.OAuthBearerLoginModule required;",
        LISTENER + "oauthbearer.sasl.server.callback.handler.class": VALIDATOR,
        "sasl.oauthbearer.jwks.endpoint.url": "file://<dir>/jwks.json",
        "sasl.oauthbearer.expected.audience": "kafka",
    },
    {"valid": token(), "other-key": token(key="other-token.key"), "unsigned": token(key="")},
)
# The anonymous user is a super user, so that a client which is mistaken for it is admitted.
AUTHORIZER = Setup(
    "",
    {
        "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
        "super.users": "User:ANONYMOUS",
    },
    {},
)


def tls_rows():
    yield from spellings(MTLS, "ssl.client.auth", "required", "need")
    yield "ssl.client.auth requested", MTLS.having({"ssl.client.auth": "requested "})
    for prefix in LISTENER, "listener.name.CLIENT.", "listener.name.other.", LISTENER + "plain.":
        yield (
            f"{prefix}ssl.client.auth=none over required",
            MTLS.having({prefix + "ssl.client.auth": "none"}),
        )
    with_sasl = {
        "alice": plain("alice", "pw"),
        "alice-with-certificate": plain("alice", "pw", "alice.pem"),
        "certificate-only": TLS.clients["alice"],
    }
    for name, setup in spellings(
        MTLS.having(SASL.keys, protocol="SASL_SSL", clients=with_sasl),
        "ssl.client.auth",
        "required",
        "need",
    ):
        yield "SASL_SSL " + name, setup
    odd = certificates(
        "alice",
        "self-signed",
        "issued-by-client",
        "expired",
        "server-only",
        "key-agreement",
        "broker",
    )
    yield "client certificates", MTLS.having(clients=odd)

    yield from spellings(SUITES, "ssl.enabled.protocols", "TLSv1.3", "TLSv1.4")
    yield from spellings(SUITES, "ssl.cipher.suites", "TLS_AES_256_GCM_SHA384", "TLS_NO_SUCH_SUITE")
    yield (
        "ssl.enabled.protocols of old documentation",
        SUITES.having({"ssl.enabled.protocols": "TLSv1.2, TLSv1.1,TLSv1"}),
    )
    for name, suites in {
        "of TLS 1.2 only": "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
        "of both versions": "TLS_AES_128_GCM_SHA256 , TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA",
        "with disabled ones": "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,"
        "TLS_ECDHE_RSA_WITH_NULL_SHA,TLS_ECDH_anon_WITH_AES_128_CBC_SHA",
        "with one that Java lacks": "TLS_AES_256_GCM_SHA384,"
        "TLS_ECDHE_RSA_WITH_CAMELLIA_128_CBC_SHA256",
        "as an OpenSSL class": "ALL",
        "by OpenSSL's name": "ECDHE-RSA-AES256-GCM-SHA384",
    }.items():
        yield "ssl.cipher.suites " + name, SUITES.having({"ssl.cipher.suites": suites})
    yield from spellings(SUITES, "ssl.protocol", "TLSv1.2", "TLSv9")
    yield from spellings(MTLS, "ssl.provider", "SunJSSE", "BCJSSE")
    yield from spellings(
        MTLS, "ssl.engine.factory.class", SECURITY + "ssl.DefaultSslEngineFactory", CUSTOM
    )
    yield from spellings(MTLS, "ssl.keymanager.algorithm", "PKIX", "Spiffe")
    yield from spellings(MTLS, "ssl.trustmanager.algorithm", "PKIX", "Spiffe")
    yield from spellings(MTLS, "ssl.secure.random.implementation", "SHA1PRNG", "Fips")
    yield from spellings(MTLS, "ssl.endpoint.identification.algorithm", "https", "none")
    yield "security.providers wrong", MTLS.having({"security.providers": CUSTOM})


def store_rows():
    pkcs12 = MTLS.having(store("keystore", "<dir>/broker.p12", "PKCS12"))
    yield from spellings(pkcs12, "ssl.keystore.location", "<dir>/broker.p12", "<dir>/missing")
    yield from spellings(pkcs12, "ssl.keystore.password", STORE_PASSWORD, "wrong")
    yield from spellings(pkcs12, "ssl.keystore.type", "PKCS12", "PKCS11")
    yield from spellings(
        MTLS.having({"ssl.keystore.location": "<dir>/encrypted.pem"}),
        "ssl.key.password",
        STORE_PASSWORD,
        "wrong",
    )
    inline = {
        "ssl.keystore.location": None,
        "ssl.keystore.key": "<file:broker.key>",
        "ssl.keystore.certificate.chain": "<file:broker.chain>",
    }
    yield from spellings(
        MTLS.having(inline), "ssl.keystore.key", "<file:broker.key>", "<file:alice.crt>"
    )
    yield from spellings(
        MTLS.having(inline),
        "ssl.keystore.certificate.chain",
        "<file:broker.chain>",
        "<file:alice.key>",
    )

    jks = MTLS.having(store("truststore", "<dir>/root.jks", "JKS"))
    yield from spellings(jks, "ssl.truststore.location", "<dir>/root.jks", "<dir>/missing")
    yield from spellings(jks, "ssl.truststore.password", STORE_PASSWORD, "wrong")
    yield from spellings(jks, "ssl.truststore.type", "JKS", "BCFKS")
    yield from spellings(
        MTLS.having({"ssl.truststore.location": None}),
        "ssl.truststore.certificates",
        "<file:root.crt>",
        "text",
    )
    yield (
        "both truststore keys",
        MTLS.having({"ssl.truststore.certificates": "<file:other-root.crt>"}),
    )
    for prefix in LISTENER, "listener.name.CLIENT.":
        yield (
            f"{prefix}ssl.truststore.location over another",
            MTLS.having({prefix + "ssl.truststore.location": "<dir>/other-root.crt"}),
        )
    everybody = {
        **certificates("alice", "broker", "stranger"),
        "fixture": Client(certificate=str(FIXTURES / "broker.pem")),
    }
    for name, keys in {
        "a key entry in JKS": store("truststore", "<dir>/key-entry.jks", "JKS"),
        "a key entry in PKCS12": store("truststore", "<dir>/broker.p12", "PKCS12"),
        "a key and its chain in PEM": store("truststore", "<dir>/broker.pem", "PEM", None),
        "an intermediate CA": store("truststore", "<dir>/middle.crt", "PEM", None),
        "one client": store("truststore", "<dir>/alice.crt", "PEM", None),
        "a CA that keytool put into PKCS12": store("truststore", FIXTURES / "trust.p12", "PKCS12"),
        "a CA that OpenSSL put into PKCS12": store("truststore", "<dir>/unmarked.p12", "PKCS12"),
    }.items():
        yield "truststore with " + name, MTLS.having(keys, clients=everybody)


def chain_rows():
    def setup(group, names):
        return MTLS.having(
            {"ssl.truststore.location": f"<dir>/{chains.file_stem(group)}.crt"},
            chain_group=group,
            clients={
                name: Client(certificate=f"{chains.file_stem(group, name)}.pem") for name in names
            },
        )

    for group, names in chains.GROUPS.items():
        yield "chains: " + group, setup(group, names)
    yield (
        "chains: unmarked anchor with allowNonCaAnchor",
        setup("unmarked anchor", ["key-cert-sign"]).having(
            jvm_options=("-Djdk.security.allowNonCaAnchor=true",)
        ),
    )


def sasl_rows():
    yield from spellings(SASL, "sasl.enabled.mechanisms", "SCRAM-SHA-256", "CRAM-MD5")
    yield (
        "sasl.enabled.mechanisms as a list",
        SASL.having({"sasl.enabled.mechanisms": "PLAIN , SCRAM-SHA-256"}),
    )
    yield from spellings(
        SASL,
        "sasl.jaas.config",
        PLAIN_MODULE + ' user_alice="pw";',
        PLAIN_MODULE + ' user_alice="pw"',
        "plain",
    )
    for name, entry in {
        "with a custom module": CUSTOM + ' required user_alice="pw";',
        "with a custom module of Kafka's name": "com.example.PlainLoginModule required "
        'user_alice="pw";',
        "with the SCRAM module": SCRAM_MODULE + ' user_alice="pw";',
        "with an octal escape": PLAIN_MODULE + r' user_alice="\120W";',
        "with a comment after a bare value": PLAIN_MODULE + " user_alice=pw/*old*/;",
    }.items():
        yield "sasl.jaas.config " + name, SASL.having({PLAIN_JAAS: entry})
    handler = SECURITY + "plain.internals.PlainServerCallbackHandler"
    yield from spellings(SASL, "sasl.server.callback.handler.class", handler, CUSTOM, "plain")
    yield (
        "the OAUTHBEARER handler for PLAIN",
        SASL.having({LISTENER + "plain.sasl.server.callback.handler.class": VALIDATOR}),
    )
    yield from spellings(
        SASL, "sasl.login.class", SECURITY + "authenticator.DefaultLogin", CUSTOM, "plain"
    )
    yield from spellings(SASL, "sasl.server.max.receive.size", "30", "many")
    yield from spellings(SASL, "connections.max.reauth.ms", "3600000", "1h", "plain")
    yield from spellings(
        SASL,
        "principal.builder.class",
        SECURITY + "authenticator.DefaultKafkaPrincipalBuilder",
        CUSTOM,
    )
    for key in "sasl.login.callback.handler.class", "sasl.client.callback.handler.class":
        yield f"{key} wrong", SASL.having({f"{LISTENER}plain.{key}": CUSTOM})
    for key in (
        "client.quota.callback.class",
        "create.topic.policy.class.name",
        "alter.config.policy.class.name",
    ):
        yield f"{key} wrong", SASL.having({key: CUSTOM})


def jaas_file_rows():
    clients = {
        "alice": plain("alice", "pw"),
        "bob": plain("bob", "pw"),
        "placeholder": plain("alice", "${secret}"),
    }
    setup = SASL.having({PLAIN_JAAS: None}, clients=clients)
    alice, bob = (f'{PLAIN_MODULE} user_{user}="pw";' for user in ("alice", "bob"))
    expanded = f'KafkaServer {{ {PLAIN_MODULE} user_alice="${{secret}}"; }};'
    yield (
        "JAAS file with a property",
        setup.having(jaas_file=expanded, jvm_options=("-Dsecret=pw",)),
    )
    yield "JAAS file with a property that is not set", setup.having(jaas_file=expanded)
    yield (
        "JAAS file with a custom module",
        setup.having(jaas_file=f"KafkaServer {{ {alice} {CUSTOM} required; }};"),
    )
    yield (
        "JAAS file under a key",
        setup.having({PLAIN_JAAS: bob}, jaas_file=f"KafkaServer {{ {alice} }};"),
    )
    capitals = {"listener.name.CLIENT.plain.sasl.jaas.config": bob}
    yield (
        "JAAS file under a key in capitals",
        setup.having(capitals, jaas_file=f"KafkaServer {{ {alice} }};"),
    )
    for listener in "client", "CLIENT":
        yield (
            f"JAAS file with {listener}.KafkaServer",
            setup.having(
                jaas_file=f"KafkaServer {{ {alice} }}; {listener}.KafkaServer {{ {bob} }};"
            ),
        )


def oauth_rows():
    def key_rows(key, value, wrong, **clients):
        return spellings(
            OAUTH.having(clients={"valid": token(), **clients}),
            "sasl.oauthbearer." + key,
            value,
            wrong,
            "oauthbearer",
        )

    yield from key_rows(
        "expected.audience", "kafka", "other", payroll=token(aud="payroll"), none=token(aud=None)
    )
    yield from key_rows(
        "expected.issuer", "issuer", "other", elsewhere=token(iss="elsewhere"), none=token(iss=None)
    )
    yield from key_rows(
        "clock.skew.seconds",
        "600",
        "long",
        late=token(exp=-300),
        early=token(nbf=300),
        expired=token(exp=-900),
    )
    yield from key_rows("sub.claim.name", "email", "mail", email=token(email="alice@example.com"))
    yield from key_rows("scope.claim.name", "scp", "scopes", repeated=token(scp=["a", "a"]))
    yield from key_rows(
        "jwks.endpoint.url",
        "file://<dir>/jwks.json",
        "file://<dir>/missing",
        forged=token(key="other-token.key"),
    )
    audience = "oauthbearer.sasl.oauthbearer.expected.audience"
    audiences = OAUTH.having(clients={"kafka": token(), "payroll": token(aud="payroll")})
    for prefix in LISTENER, "listener.name.CLIENT.", "":
        yield f"{prefix}{audience} over another", audiences.having({prefix + audience: "payroll"})
    yield f"{LISTENER}{audience} empty over another", audiences.having({LISTENER + audience: ""})
    handler = LISTENER + "oauthbearer.sasl.server.callback.handler.class"
    for name, value in {
        "absent": None,
        "with a blank": VALIDATOR + " ",
        "custom": "com.example.OAuthBearerValidatorCallbackHandler",
    }.items():
        yield "OAUTHBEARER handler " + name, OAUTH.having({handler: value})
    odd = {
        "no-iat": token(iat=None),
        "no-exp": token(exp=None),
        "no-sub": token(sub=None),
        "blank-sub": token(sub=" "),
        "issued-after-expiry": token(iat=7200),
        "text-nbf": token(nbf="later"),
        "numeric-jti": token(jti=1.5),
        "numeric-iss": token(iss=1.5),
        "audience-list": token(aud=["other", "kafka"]),
        "mixed-audience-list": token(aud=["kafka", 1]),
        "blank-scope": token(scope=""),
        "scope-list": token(scope=["a", "b"]),
    }
    yield "token claims", OAUTH.having(clients={**OAUTH.clients, **odd})


def authorizer_rows():
    users = SASL.having(
        AUTHORIZER.keys, clients={"alice": plain("alice", "pw"), "bob": plain("bob", "pw")}
    )
    yield from spellings(
        users, "authorizer.class.name", AUTHORIZER.keys["authorizer.class.name"], CUSTOM
    )
    yield from spellings(users, "allow.everyone.if.no.acl.found", "true", "yes")
    everyone = {"allow.everyone.if.no.acl.found": "true"}
    # The controller needs ClusterAction, so the anonymous user stays a super user.
    for name, value in {
        "": "User:alice",
        " with blanks": " User:alice ",
        " in other case": "user:ALICE",
        " wrong": "alice",
    }.items():
        yield "super.users" + name, users.having({"super.users": "User:ANONYMOUS;" + value})
    elsewhere = {
        "/elsewhere" + path: value for path, value in acls(("Allow", "User:alice", "*")).items()
    }
    yield (
        "authorizer.zookeeper.url",
        users.having(
            {**everyone, "authorizer.zookeeper.url": "<zookeeper>/elsewhere"}, znodes=elsewhere
        ),
    )
    yield (
        "authorizer.zookeeper.url as zookeeper.connect",
        users.having({**everyone, "authorizer.zookeeper.url": "<zookeeper>"}),
    )
    yield (
        "stored allow.everyone.if.no.acl.found",
        users.having(everyone, znodes=stored({"allow.everyone.if.no.acl.found": "false"})),
    )
    yield (
        "stored super.users",
        users.having(
            {"super.users": "User:ANONYMOUS;User:bob"},
            znodes=stored({"super.users": "User:ANONYMOUS"}),
        ),
    )
    yield (
        "stored ssl.client.auth",
        MTLS.having(
            {"ssl.client.auth": None}, znodes=stored({LISTENER + "ssl.client.auth": "required "})
        ),
    )
    yield (
        "stored ssl.principal.mapping.rules",
        MTLS.having(
            znodes=stored({LISTENER + "ssl.principal.mapping.rules": "RULE:^CN=bob$/bob/"})
        ),
    )
    yield (
        "stored sasl.enabled.mechanisms",
        SASL.having(znodes={**SASL.znodes, **stored({"sasl.enabled.mechanisms": "SCRAM-SHA-256"})}),
    )
    yield (
        "stored principal.builder.class",
        SASL.having(znodes=stored({"principal.builder.class": "java.lang.String"})),
    )

    for host, spelled in ("127.0.0.1", "127.0.0.1"), ("::1", "0:0:0:0:0:0:0:1"), ("::1", "::1"):
        yield (
            f"ACL allows {spelled}",
            users.having(host=host, znodes=acls(("Allow", "User:alice", spelled))),
        )
        yield (
            f"ACL denies {spelled}",
            users.having(
                host=host, znodes=acls(("Allow", "User:*", "*"), ("Deny", "User:alice", spelled))
            ),
        )
    tokens = OAUTH.having(
        AUTHORIZER.keys,
        clients={"alice": token(), "padded": token(sub=" alice "), "bob": token(sub="bob")},
    )
    yield (
        "ACL denies the subject of a token",
        tokens.having(znodes=acls(("Allow", "User:*", "*"), ("Deny", "User:alice", "*"))),
    )

    subjects = MTLS.having(
        AUTHORIZER.keys,
        clients=certificates(
            "alice", "no-subject", "equals", "hash", "multi-valued", "umlaut", "nested-cn"
        ),
    )
    for spelling, names in {
        "Java's": (
            r"CN=app,OU=team\=pay",
            r"CN=app,OU=Shop \#2",
            "CN=b+OU=a,O=x",
            "CN=Özil,OU=Users",
        ),
        "the former": ("CN=app,OU=team=pay", "CN=app,OU=Shop #2", "OU=a+CN=b,O=x"),
    }.items():
        allowed, denied = (
            [(permission, "User:" + name, "*") for name in names]
            for permission in ("Allow", "Deny")
        )
        yield f"ACLs allow subjects in {spelling} spelling", subjects.having(znodes=acls(*allowed))
        yield (
            f"ACLs deny subjects in {spelling} spelling",
            subjects.having(znodes=acls(("Allow", "User:*", "*"), *denied)),
        )
        yield (
            f"super.users in {spelling} spelling",
            subjects.having(
                {"super.users": ";".join("User:" + name for name in ("ANONYMOUS", *names))}
            ),
        )
    mapped = subjects.having(znodes=acls(("Allow", "User:alice", "*"), ("Allow", "User:özil", "*")))
    yield from spellings(
        mapped, "ssl.principal.mapping.rules", "RULE:^.*CN=([^,]*).*$/$1/L,DEFAULT", "RULE:("
    )


def limit_rows():
    three = Setup("PLAINTEXT", {}, {"three": Client(connections=3)}, host="::1")
    for host in "0:0:0:0:0:0:0:1", "::1", "[::1]", "localhost":
        yield (
            f"connections of {host} limited",
            three.having({"max.connections.per.ip.overrides": f"{host} : 2"}),
        )
        yield (
            f"connections of {host} allowed",
            three.having(
                {"max.connections.per.ip.overrides": f"{host}:9", "max.connections.per.ip": "2"}
            ),
        )
    yield (
        "connections of localhost limited over IPv4",
        three.having({"max.connections.per.ip.overrides": "localhost:2"}, host="127.0.0.1"),
    )


def jvm_option_rows():
    no_truststore = MTLS.having({"ssl.truststore.location": None, "ssl.truststore.type": None})
    allowed_urls = "-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=file://<dir>/"
    for name, setup, options in (
        (
            "trustStore",
            no_truststore,
            "-Djavax.net.ssl.trustStore=<dir>/root.jks "
            f"-Djavax.net.ssl.trustStorePassword={STORE_PASSWORD}",
        ),
        ("cipherSuites", SUITES, "-Djdk.tls.server.cipherSuites=TLS_AES_256_GCM_SHA384"),
        ("protocols", SUITES, "-Djdk.tls.server.protocols=TLSv1.3"),
        (
            "protocols as the default",
            SUITES.having({"ssl.enabled.protocols": ""}),
            "-Djdk.tls.server.protocols=TLSv1.3",
        ),
        ("namedGroups", SUITES, "-Djdk.tls.namedGroups=ffdhe2048"),
        ("checkRevocation", MTLS, "-Dcom.sun.net.ssl.checkRevocation=true"),
        ("disabledAlgorithms", SUITES, "-Djava.security.properties=<dir>/no-tls13.security"),
        ("harmless security properties", SUITES, "-Djava.security.properties=<dir>/dns.security"),
        (
            "disallowed.login.modules",
            SASL,
            f"-Dorg.apache.kafka.disallowed.login.modules={SECURITY}plain.PlainLoginModule",
        ),
        ("allowed.urls with the URL", OAUTH, allowed_urls + "jwks.json"),
        ("allowed.urls without the URL", OAUTH, allowed_urls + "other.json"),
    ):
        yield "JVM option " + name, setup.having(jvm_options=tuple(options.split()))


def rows():
    groups = (
        tls_rows,
        store_rows,
        chain_rows,
        sasl_rows,
        jaas_file_rows,
        oauth_rows,
        authorizer_rows,
        limit_rows,
        jvm_option_rows,
    )
    listed = [row for group in groups for row in group()]
    table = dict(listed)
    assert len(table) == len(listed), "two rows have the same name"
    return table
