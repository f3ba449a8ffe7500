"""How a client connects: options, and the environment variables that fill in what is missing."""

import base64
import re
from collections.abc import Awaitable, Callable, Hashable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import cast

import grpc

from millrace._oauth import ClientAuth, OAuth
from millrace._time import parse_duration
from millrace.errors import invalid_argument

Authorization = Callable[[], Awaitable[str]]
"""Returns the value of the `authorization` header. It is called before each call."""

_GATEWAY_PORT = 26500
_CAMUNDA_AUDIENCE = "zeebe.camunda.io"
"""What Camunda's clients send when their variables name no audience."""
_SCHEMES = {"grpc": False, "http": False, "grpcs": True, "https": True}


@dataclass(frozen=True)
class TLS:
    """Certificates for TLS, each as the path of a PEM file."""

    ca: str | Path | None = None
    """Authorities to trust instead of those of the system."""
    cert: str | Path | None = None
    """Certificate of the client, together with `key`."""
    key: str | Path | None = None
    server_name: str | None = None
    """Name in the certificate of the gateway, when it is not the host of the address."""


@dataclass(frozen=True)
class Gateway:
    """One gateway: where it is, and whether to use TLS."""

    target: str
    tls: bool | TLS

    def certificates(self) -> TLS | None:
        """Return the certificates; None: without TLS."""
        if self.tls is False:
            return None
        tls = TLS() if self.tls is True else self.tls
        if (tls.cert is None) != (tls.key is None):
            raise invalid_argument("Expected cert and key together, but got only one of them")
        return tls

    def certificates_version(self) -> Hashable | None:
        """Return a value that changes with the files of the certificates; None: one is missing."""
        tls = self.certificates() or TLS()
        try:
            files = [Path(path).stat() for path in (tls.ca, tls.key, tls.cert) if path is not None]
        except OSError:
            return None
        return tuple((file.st_ino, file.st_mtime_ns, file.st_size) for file in files)

    def credentials(self) -> grpc.ChannelCredentials | None:
        """Return the credentials of a channel; None: without TLS."""
        if (tls := self.certificates()) is None:
            return None
        try:
            ca, key, cert = (
                None if path is None else Path(path).read_bytes()
                for path in (tls.ca, tls.key, tls.cert)
            )
        except OSError as error:
            raise invalid_argument(f"Expected readable certificates, but {error}") from error
        return grpc.ssl_channel_credentials(ca, key, cert)


@dataclass(frozen=True)
class Settings:
    """All settings of a connection."""

    gateways: tuple[Gateway, ...]
    authorization: Authorization | OAuth | None
    tenant_id: str
    deadline: float
    keepalive: float
    worker_tenant_ids: tuple[str, ...] = ()


def read_settings(
    environment: Mapping[str, str],
    *,
    address: str | None,
    tls: bool | TLS | None,
    authorization: str | Authorization | OAuth | None,
    tenant_id: str | None,
    deadline: float | None,
) -> Settings:
    """Merge the options with the environment. Raise INVALID_ARGUMENT for what cannot be used."""
    env = _Environment(environment)
    auth = env.authorization() if authorization is None else authorization
    wanted = env.tls(is_oauth=isinstance(auth, OAuth)) if tls is None else tls
    text = address or env.address() or "127.0.0.1"
    gateways = tuple(_gateway(part, tls, wanted) for part in text.split(","))
    limit = env.first("MILLRACE_DEADLINE")
    keepalive = env.first("MILLRACE_KEEPALIVE", "ZEEBE_KEEP_ALIVE", "CAMUNDA_KEEP_ALIVE")
    return Settings(
        gateways=gateways,
        authorization=_fixed(auth) if isinstance(auth, str) else auth,
        tenant_id=tenant_id or env.tenant_id() or "",
        deadline=deadline or (parse_duration(limit) if limit else 10.0),
        keepalive=max(30.0, parse_duration(keepalive) if keepalive else 45.0),
        worker_tenant_ids=env.worker_tenant_ids(),
    )


def basic(username: str, password: str) -> str:
    """Return the authorization for a user name and a password."""
    return "Basic " + base64.b64encode(f"{username}:{password}".encode()).decode()


def _gateway(text: str, option: bool | TLS | None, wanted: bool | TLS) -> Gateway:
    parts = re.fullmatch(
        r"(?:([a-z]+)://)?(\[[0-9a-fA-F:.]+\]|[^:/\s\[\]]+)(?::(\d{1,5}))?/?", text.strip()
    )
    if parts is None or (parts[1] is not None and parts[1] not in _SCHEMES):
        raise invalid_argument(
            "Expected an address such as 127.0.0.1:26500 or grpcs://host:port, "
            f"but got {text.strip()!r}"
        )
    tls = wanted
    # The option wins over the scheme, and the scheme over the environment.
    if option is None and parts[1] is not None:
        tls = _SCHEMES[parts[1]] and (wanted or True)
    return Gateway(f"{parts[2]}:{parts[3] or _GATEWAY_PORT}", tls)


def _fixed(header: str) -> Authorization:
    async def authorization() -> str:
        return header

    return authorization


class _Environment:
    """Reads settings from environment variables; names of Zeebe's clients count, too."""

    def __init__(self, variables: Mapping[str, str]) -> None:
        self._variables = variables

    def first(self, *names: str) -> str | None:
        for name in names:
            if value := self._variables.get(name, "").strip():
                return value
        return None

    def required(self, *names: str) -> str:
        if (value := self.first(*names)) is None:
            raise invalid_argument(f"Expected {' or '.join(names)} in the environment")
        return value

    def flag(self, name: str) -> bool | None:
        text = (self.first(name) or "").lower()
        if text not in {"", "true", "1", "yes", "false", "0", "no"}:
            raise invalid_argument(f"Expected {name} to be true or false, but got {text!r}")
        return None if text == "" else text in {"true", "1", "yes"}

    def address(self) -> str | None:
        address = self.first(
            "MILLRACE_ADDRESS",
            "ZEEBE_GRPC_ADDRESS",
            "CAMUNDA_GRPC_ADDRESS",
            "ZEEBE_ADDRESS",
            "ZEEBE_GATEWAY_ADDRESS",
        )
        host = self.first("ZEEBE_HOST")
        if address is None and host is not None:
            return f"{host}:{self.first('ZEEBE_PORT') or _GATEWAY_PORT}"
        return address

    def tenant_id(self) -> str | None:
        return self.first(
            "MILLRACE_TENANT_ID",
            "ZEEBE_TENANT_ID",
            "CAMUNDA_TENANT_ID",
            "CAMUNDA_DEFAULT_TENANT_ID",
            "ZEEBE_DEFAULT_TENANT_ID",
        )

    def worker_tenant_ids(self) -> tuple[str, ...]:
        text = self.first(
            "MILLRACE_WORKER_TENANT_IDS",
            "CAMUNDA_DEFAULT_JOB_WORKER_TENANT_IDS",
            "ZEEBE_DEFAULT_JOB_WORKER_TENANT_IDS",
        )
        return tuple(part.strip() for part in (text or "").split(",") if part.strip())

    def _ca(self) -> str | None:
        return self.first(
            "MILLRACE_TLS_CA",
            "ZEEBE_CA_CERTIFICATE_PATH",
            "CAMUNDA_CUSTOM_ROOT_CERT_PATH",
            "CAMUNDA_CA_CERTIFICATE_PATH",
        )

    def authorization(self) -> str | OAuth | None:
        strategy = (self.first("MILLRACE_AUTH", "CAMUNDA_AUTH_STRATEGY") or "").lower()
        if strategy == "none":
            return None
        if strategy == "basic":
            return basic(
                self.required("MILLRACE_BASIC_USERNAME", "CAMUNDA_BASIC_AUTH_USERNAME"),
                self.required("MILLRACE_BASIC_PASSWORD", "CAMUNDA_BASIC_AUTH_PASSWORD"),
            )
        if strategy == "bearer":
            return f"Bearer {self.required('MILLRACE_TOKEN', 'CAMUNDA_OAUTH_TOKEN')}"
        if strategy not in {"", "oauth"}:
            raise invalid_argument(
                "Expected MILLRACE_AUTH or CAMUNDA_AUTH_STRATEGY to be none, basic, bearer or "
                f"oauth, but got {strategy!r}"
            )
        return self._oauth(is_required=strategy == "oauth")

    def _oauth(self, *, is_required: bool) -> OAuth | None:
        url = self.first(
            "MILLRACE_OAUTH_URL",
            "CAMUNDA_OAUTH_URL",
            "ZEEBE_AUTHORIZATION_SERVER_URL",
            "CAMUNDA_AUTHORIZATION_SERVER_URL",
        )
        client = self.first("MILLRACE_CLIENT_ID", "ZEEBE_CLIENT_ID", "CAMUNDA_CLIENT_ID")
        secret = self.first(
            "MILLRACE_CLIENT_SECRET", "ZEEBE_CLIENT_SECRET", "CAMUNDA_CLIENT_SECRET"
        )
        if url is None or client is None or secret is None:
            if is_required:
                raise invalid_argument(
                    "Expected CAMUNDA_OAUTH_URL, ZEEBE_CLIENT_ID and ZEEBE_CLIENT_SECRET (or "
                    "their MILLRACE names) for oauth, but one of them is missing"
                )
            return None
        audience = self.first(
            "MILLRACE_OAUTH_AUDIENCE",
            "CAMUNDA_ZEEBE_OAUTH_AUDIENCE",
            "ZEEBE_TOKEN_AUDIENCE",
            "CAMUNDA_TOKEN_AUDIENCE",
        )
        scope = self.first("MILLRACE_OAUTH_SCOPE", "ZEEBE_TOKEN_SCOPE", "CAMUNDA_TOKEN_SCOPE")
        if audience is None and self.first("MILLRACE_OAUTH_URL") is None:
            audience = _CAMUNDA_AUDIENCE
        resource = self.first(
            "MILLRACE_OAUTH_RESOURCE", "ZEEBE_TOKEN_RESOURCE", "CAMUNDA_TOKEN_RESOURCE"
        )
        method = (self.first("MILLRACE_OAUTH_CLIENT_AUTH") or "").lower()
        if method not in {"", "post", "basic"}:
            raise invalid_argument(
                f"Expected MILLRACE_OAUTH_CLIENT_AUTH to be post or basic, but got {method!r}"
            )
        return OAuth(
            url,
            client,
            secret,
            audience=audience,
            scope=scope,
            resource=resource,
            client_auth=cast("ClientAuth | None", method or None),
            ca=self._ca() if url.lower().startswith("https:") else None,
        )

    def tls(self, *, is_oauth: bool) -> bool | TLS:
        is_secure = self.flag("MILLRACE_TLS")
        if is_secure is None:
            is_secure = self.flag("CAMUNDA_SECURE_CONNECTION")
        if (
            is_secure is None
            and (is_insecure := self.flag("ZEEBE_INSECURE_CONNECTION")) is not None
        ):
            is_secure = not is_insecure
        if is_secure is False:
            return False
        tls = TLS(
            ca=self._ca(),
            cert=self.first(
                "MILLRACE_TLS_CERT",
                "ZEEBE_CLIENT_SSL_CERT_CHAIN_PATH",
                "CAMUNDA_CUSTOM_CERT_CHAIN_PATH",
            ),
            key=self.first(
                "MILLRACE_TLS_KEY",
                "ZEEBE_CLIENT_SSL_PRIVATE_KEY_PATH",
                "CAMUNDA_CUSTOM_PRIVATE_KEY_PATH",
            ),
            server_name=self.first(
                "MILLRACE_TLS_SERVER_NAME", "ZEEBE_OVERRIDE_AUTHORITY", "CAMUNDA_OVERRIDE_AUTHORITY"
            ),
        )
        if tls != TLS():
            return tls
        # Unless TLS is explicitly turned off, OAuth tokens do not travel in plain text.
        return is_oauth if is_secure is None else is_secure
