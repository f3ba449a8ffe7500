"""Sends a request to the REST API with the TLS settings of the client."""

import ssl
import urllib.error
import urllib.request
from typing import TYPE_CHECKING, Any

from millrace._oauth import accept_plain_authorities
from millrace.settings import TLS

if TYPE_CHECKING:
    from http.client import HTTPResponse


def open_url(request: urllib.request.Request, tls: bool | TLS, timeout: float) -> HTTPResponse:
    """Accept a certificate for `tls.server_name`, or else one for the host of the URL."""
    if not isinstance(tls, TLS):
        return _open(request, None, timeout)
    try:
        return _open(request, context_of(tls, tls.server_name), timeout)
    except urllib.error.URLError as error:
        if tls.server_name is None or not isinstance(error.reason, ssl.SSLError):
            raise
        # The REST API may be behind an ingress with a certificate of its own.
        try:
            return _open(request, context_of(tls, None), timeout)
        except urllib.error.URLError as second:
            if isinstance(second.reason, ssl.SSLError):
                raise error from None
            raise


def _open(
    request: urllib.request.Request, context: ssl.SSLContext | None, timeout: float
) -> HTTPResponse:
    response: HTTPResponse = urllib.request.urlopen(request, timeout=timeout, context=context)
    return response


def context_of(tls: TLS, server_name: str | None) -> ssl.SSLContext:
    """Return a context that expects a certificate for `server_name`, or else for the host."""
    context = ssl.create_default_context(cafile=tls.ca)
    if tls.ca is not None:
        accept_plain_authorities(context)
    if tls.cert is not None:
        context.load_cert_chain(tls.cert, tls.key)
    if server_name is not None:
        wrap = context.wrap_socket

        def wrap_for_name(*args: Any, **options: Any) -> ssl.SSLSocket:
            options["server_hostname"] = server_name
            return wrap(*args, **options)

        # urllib has no option for the name, and always passes the host of the URL.
        context.wrap_socket = wrap_for_name  # type: ignore[method-assign]
    return context
