"""The client for programs that do not use `asyncio`."""

import functools
import inspect
lazy from collections.abc import Callable

from millrace._oauth import OAuth
from millrace._sync.commands import SyncCommands, SyncRuns, SyncSchedules
from millrace._sync.connection import BlockingConnection
from millrace._sync.driver import run
from millrace.client import Client
from millrace.errors import invalid_argument
lazy from millrace._connection import Connection
lazy from millrace._sync.api import SyncApi
lazy from millrace._time import Duration
lazy from millrace.codec import Codec
lazy from millrace.settings import TLS, Authorization, Settings


class _BlockingClient(Client):
    def _connect(self, settings: Settings, interceptors: object) -> Connection:
        return BlockingConnection(settings)


class SyncClient(SyncCommands):
    """A client of one cluster whose calls block. It has the methods and the errors of `Client`.

        client = SyncClient("127.0.0.1:26500")
        run = client.enqueue("send-mail", {"to": "ada@example.com"})

    It needs no event loop. One client serves any number of threads and
    greenlets, also after a fork, so create it once at the top of a module.
    """

    def __init__(
        self,
        address: str | None = None,
        *,
        tls: bool | TLS | None = None,
        authorization: str | Callable[[], str] | OAuth | None = None,
        tenant_id: str | None = None,
        deadline: Duration | None = None,
        exact_numbers: bool | None = None,
        codec: Codec | None = None,
        edition: int | None = None,
    ) -> None:
        """Create a client, which connects with its first call. The options are those of `Client`.

        A function for `authorization` is not `async`. Raises INVALID_ARGUMENT.
        """
        self._inner = _BlockingClient(
            address,
            tls=tls,
            authorization=_awaitable(authorization),
            tenant_id=tenant_id,
            deadline=deadline,
            exact_numbers=exact_numbers,
            codec=codec,
            edition=edition,
        )

    @functools.cached_property
    def api(self) -> SyncApi:
        """All calls of the contract, such as searches, batch operations and user tasks."""
        from millrace._sync.api import SyncApi  # noqa: PLC0415 - few programs need it

        return SyncApi(self._inner.api)

    @functools.cached_property
    def schedules(self) -> SyncSchedules:
        """The schedules of the cluster."""
        return SyncSchedules(self._inner.schedules)

    @functools.cached_property
    def runs(self) -> SyncRuns:
        """Finds, retries and cancels runs, and sends them messages."""
        return SyncRuns(self._inner.runs)

    def __enter__(self) -> SyncClient:
        run(self._inner.__aenter__())
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Close the connections. Later calls raise CLOSED, until `with` opens the client again."""
        run(self._inner.close())


def _awaitable(given: str | Callable[[], str] | OAuth | None) -> str | Authorization | OAuth | None:
    if given is None or isinstance(given, str | OAuth):
        return given

    async def authorization() -> str:
        header: object = given()
        if isinstance(header, str):
            return header
        if inspect.iscoroutine(header):
            header.close()
        raise invalid_argument(
            f"Expected the authorization to return a text, but got a {type(header).__name__}. "
            "SyncClient needs a function that is not async"
        )

    return authorization
