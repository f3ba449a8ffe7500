"""OAuth 2.0 client credentials (RFC 6749, section 4.4). All calls share one token."""

import asyncio
import base64
import concurrent.futures
import http.client
import json
import os
import ssl
import threading
import time
import urllib.error
import urllib.parse
import urllib.request
from dataclasses import dataclass
from typing import Any, Literal
lazy from pathlib import Path

from millrace.errors import MillraceError, invalid_argument

ClientAuth = Literal["post", "basic"]
"""How the client secret is sent: in the form, or by HTTP Basic (RFC 6749, section 2.3.1)."""

_REFRESH_AHEAD_MAX = 30.0
"""How long before its end a token is replaced, in seconds; half of its life at most."""
_TOKEN_AGE_MIN = 10.0
"""A refused token that is younger is kept, in seconds: the endpoint would give an equal one."""
_TOKEN_LIFE_DEFAULT = 300.0
"""Life of a token without `expires_in`, in seconds."""
_FAILURE_MEMORY_MAX = 10.0
"""Longest time for which calls fail at once after the token endpoint has failed, in seconds."""
_CLIENT_REFUSED = frozenset({400, 401})
"""Statuses with which an endpoint refuses the way in which the secret was sent."""
_TIMEOUT = 10.0
"""How long the endpoint may take to answer, in seconds."""


@dataclass(frozen=True)
class _Token:
    header: str
    fetched_at: float
    refresh_at: float
    ends_at: float


class OAuth:
    """Fetches tokens when they are needed, and replaces them shortly before they end.

    Client("grpcs://gateway:443", authorization=OAuth(url, client_id, client_secret))
    """

    def __init__(
        self,
        url: str,
        client_id: str,
        client_secret: str,
        *,
        audience: str | None = None,
        scope: str | None = None,
        resource: str | None = None,
        client_auth: ClientAuth | None = None,
        ca: str | Path | None = None,
    ) -> None:
        """Name a token endpoint and the credentials for it.

        Args:
            url: the token endpoint.
            client_id: the name of this program.
            client_secret: its secret.
            audience: the service that the token is for. Default: not sent.
            scope: permissions, separated by spaces. Default: not sent.
            resource: the resource indicator of RFC 8707. Default: not sent.
            client_auth: how the secret is sent. Default: `post`, then `basic` if the endpoint
                answers 400 or 401; the one that worked is kept.
            ca: PEM file with certificate authorities to trust beside those of the system.

        """
        if client_auth not in {None, "post", "basic"}:
            raise invalid_argument(f"Expected client_auth to be post or basic, not {client_auth!r}")
        form = {
            "grant_type": "client_credentials",
            "audience": audience,
            "scope": scope,
            "resource": resource,
        }
        self._credentials = {"client_id": client_id, "client_secret": client_secret}
        self._client_auth = client_auth
        self._tls = None if ca is None else _trusting(ca)
        self._url = url
        self._form = {name: value for name, value in form.items() if value is not None}
        self._token: _Token | None = None
        self._fetching: concurrent.futures.Future[_Token] | None = None
        self._fetching_in = 0
        """The process whose thread fetches: a forked child does not have it."""
        self._failure: MillraceError | None = None
        self._failures = 0
        self._refused_until = 0.0

    async def __call__(self) -> str:
        """Return the value of the `authorization` header."""
        header = self._header()
        return header if isinstance(header, str) else (await asyncio.wrap_future(header)).header

    def _header(self) -> str | concurrent.futures.Future[_Token]:
        """Return that value, or the fetch that the caller must wait for."""
        now = time.monotonic()
        token = self._token
        if token is not None and now < token.refresh_at:
            return token.header
        fetching = self._fetching if self._fetching_in == os.getpid() else None
        if fetching is None and now >= self._refused_until:
            # Callers in any event loop can wait for a thread, which also outlives their loop.
            fetching = concurrent.futures.Future()
            fetching.set_running_or_notify_cancel()
            self._fetching, self._fetching_in = fetching, os.getpid()
            threading.Thread(target=self._renew, args=(fetching,), daemon=True).start()
        if token is not None and now < token.ends_at:
            return token.header
        if fetching is None:
            assert self._failure is not None
            raise self._failure
        return fetching

    def invalidate(self, header: str | None = None) -> bool:
        """Forget a token that a gateway refused (default: the present one).

        Return whether another try can help.
        """
        token = self._token
        if token is None or header not in {None, token.header}:
            return token is not None
        if time.monotonic() - token.fetched_at < _TOKEN_AGE_MIN:
            return False
        self._token = None
        return True

    def _renew(self, fetching: concurrent.futures.Future[_Token]) -> None:
        try:
            token = self._token = self._fetch()
        except Exception as error:
            if isinstance(error, MillraceError):
                self._failure = error
                self._refused_until = time.monotonic() + min(
                    _FAILURE_MEMORY_MAX, 2.0 ** min(self._failures, 10)
                )
                self._failures += 1
            self._fetching = None
            fetching.set_exception(error)
        else:
            self._failures = 0
            self._fetching = None
            fetching.set_result(token)

    def _fetch(self) -> _Token:
        """Ask the endpoint. Runs in a thread."""
        try:
            answer = self._ask()
        except urllib.error.HTTPError as error:
            is_transient = error.code == 429 or error.code >= 500
            raise _failure(
                f"it answered {error.code}: {error.read(200).decode(errors='replace')}",
                is_transient=is_transient,
            ) from error
        except (OSError, ValueError, http.client.HTTPException) as error:
            raise _failure(str(error), is_transient=True) from error
        token = answer.get("access_token") if isinstance(answer, dict) else None
        if not isinstance(token, str) or token == "":
            raise _failure("its answer has no access_token", is_transient=False)
        life = float(answer.get("expires_in") or _TOKEN_LIFE_DEFAULT)
        now = time.monotonic()
        refresh_at = now + life - min(_REFRESH_AHEAD_MAX, life / 2)
        return _Token(f"Bearer {token}", now, refresh_at, now + life)

    def _ask(self) -> Any:
        if self._client_auth is not None:
            return self._post(self._client_auth)
        try:
            return self._post("post")
        except urllib.error.HTTPError as first:
            if first.code not in _CLIENT_REFUSED:
                raise
            try:
                return self._post("basic")
            except urllib.error.HTTPError as second:
                # A 400 names a fault beside the credentials, such as the scope.
                if first.code == 400 and second.code in _CLIENT_REFUSED:
                    raise first from None
                raise

    def _post(self, client_auth: ClientAuth) -> Any:
        form = self._form if client_auth == "basic" else {**self._form, **self._credentials}
        request = urllib.request.Request(
            self._url,
            data=urllib.parse.urlencode(form).encode(),
            headers={"accept": "application/json"},
        )
        if client_auth == "basic":
            pair = ":".join(map(urllib.parse.quote_plus, self._credentials.values()))
            header = f"Basic {base64.b64encode(pair.encode()).decode()}"
            request.add_unredirected_header("authorization", header)
        with urllib.request.urlopen(request, timeout=_TIMEOUT, context=self._tls) as response:
            answer = json.load(response)
        self._client_auth = client_auth
        return answer


def accept_plain_authorities(context: ssl.SSLContext) -> None:
    """Accept what gRPC does. Python demands `keyUsage`, which `openssl req -x509` leaves out."""
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT


def _trusting(ca: str | Path) -> ssl.SSLContext:
    context = ssl.create_default_context()
    accept_plain_authorities(context)
    try:
        context.load_verify_locations(ca)
    except OSError as error:
        raise invalid_argument(f"Expected PEM certificates in {ca}, but {error}") from error
    return context


def _failure(problem: str, *, is_transient: bool) -> MillraceError:
    return MillraceError(
        "UNAVAILABLE" if is_transient else "UNAUTHENTICATED",
        f"Expected the token endpoint to give a token, but {problem}",
        retryable=is_transient,
        not_written=True,
    )
