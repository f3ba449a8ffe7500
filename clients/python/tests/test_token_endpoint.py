"""Camunda's variables, and the two ways in which a secret reaches a token endpoint."""

import asyncio
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import TYPE_CHECKING, Any
from urllib.parse import parse_qsl

import pytest

from millrace import MillraceError, OAuth, basic
from millrace.settings import Settings, read_settings

if TYPE_CHECKING:
    from collections.abc import Iterator

Forms = list[dict[str, str]]


@pytest.fixture
def endpoint() -> Iterator[tuple[dict[str, str], Forms]]:
    """Run an endpoint that takes the secret by Basic only. Its tokens end at once."""
    forms: Forms = []

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            body = self.rfile.read(int(self.headers["content-length"])).decode()
            forms.append(dict(parse_qsl(body)))
            is_known = self.headers["authorization"] == basic("shop", "a%3Ab+c")
            self.send_response(200 if is_known else 401)
            self.end_headers()
            self.wfile.write(b'{"access_token":"t","expires_in":1e-9}')

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        environment = {
            "CAMUNDA_AUTHORIZATION_SERVER_URL": f"http://127.0.0.1:{server.server_port}",
            "CAMUNDA_CLIENT_ID": "shop",
            "CAMUNDA_CLIENT_SECRET": "a:b c",
            "CAMUNDA_TOKEN_RESOURCE": "urn:shop",
        }
        yield environment, forms
        server.shutdown()


def settings(environment: dict[str, str]) -> Settings:
    options: Any = dict.fromkeys(["address", "tls", "authorization", "tenant_id", "deadline"])
    return read_settings(environment, **options)


async def test_basic_is_tried_and_kept(endpoint: tuple[dict[str, str], Forms]) -> None:
    environment, forms = endpoint
    oauth = settings(environment).authorization
    assert isinstance(oauth, OAuth)
    assert [await oauth(), await oauth()] == ["Bearer t"] * 2
    assert ["client_secret" in form for form in forms] == [True, False, False]
    assert (forms[1]["audience"], forms[1]["resource"]) == ("zeebe.camunda.io", "urn:shop")


async def test_a_chosen_way_is_the_only_one(endpoint: tuple[dict[str, str], Forms]) -> None:
    environment, forms = endpoint
    oauth = settings({**environment, "MILLRACE_OAUTH_CLIENT_AUTH": "post"}).authorization
    assert isinstance(oauth, OAuth)
    with pytest.raises(MillraceError, match="answered 401"):
        await oauth()
    assert len(forms) == 1
    with pytest.raises(MillraceError, match="post or basic"):
        settings({**environment, "MILLRACE_OAUTH_CLIENT_AUTH": "jwt"})


def test_tenants_of_camundas_clients() -> None:
    found = settings(
        {"CAMUNDA_DEFAULT_TENANT_ID": "north", "ZEEBE_DEFAULT_JOB_WORKER_TENANT_IDS": "a, b,"}
    )
    assert (found.tenant_id, found.worker_tenant_ids) == ("north", ("a", "b"))


def test_a_token_outlives_the_loop_that_asked(endpoint: tuple[dict[str, str], Forms]) -> None:
    oauth = settings(endpoint[0]).authorization
    assert isinstance(oauth, OAuth)
    first = asyncio.new_event_loop()
    asking = first.create_task(oauth())
    first.run_until_complete(asyncio.sleep(0))
    assert asyncio.run(oauth()) == "Bearer t"
    assert first.run_until_complete(asking) == "Bearer t"
    first.close()
