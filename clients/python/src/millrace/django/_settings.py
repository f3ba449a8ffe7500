"""Reads the setting `MILLRACE`, and makes the client and the worker that it describes."""

import asyncio
import contextlib
from typing import TYPE_CHECKING, Any

from django.conf import settings
from django.core.exceptions import ImproperlyConfigured
from django.db import connections

from millrace._oauth import OAuth
from millrace._threads import in_own_thread
from millrace._worker.readiness import WorkerHealth, serve_health
from millrace._worker.signals import on_signals
from millrace.client import Client
from millrace.errors import MillraceError
from millrace.outbox import relay_outbox
from millrace.sync_client import SyncClient
from millrace.worker import LeftJob, Worker

if TYPE_CHECKING:
    from collections.abc import Callable


_KEYS = ("CLIENT", "WORKER", "OUTBOX")


class _RelayingWorker(Worker):
    """Runs the relay of the outbox for as long as it serves."""

    async def serve(self, *, health_address: str | None = None) -> tuple[LeftJob, ...]:
        if (alias := outbox_alias()) is None:
            return await super().serve(health_address=health_address)
        assert isinstance(self._client, Client)
        relay = asyncio.create_task(relay_outbox(lambda: _own_connection(alias), self._client))
        try:
            if self.job_types:
                return await super().serve(health_address=health_address)
            # The handlers of this project's jobs are in other programs.
            stopped = asyncio.Event()
            async with serve_health(health_address, lambda: WorkerHealth(ready=True)):
                with on_signals(stopped.set):
                    await stopped.wait()
            return ()
        finally:
            relay.cancel()
            with contextlib.suppress(asyncio.CancelledError):
                await relay


def _own_connection(alias: str) -> Any:
    connection = connections.create_connection(alias)
    connection.inc_thread_sharing()  # The relay runs each statement in any free thread.
    return connection


def new_client() -> SyncClient:
    """Raise ImproperlyConfigured for wrong arguments."""
    return made("MILLRACE['CLIENT']", lambda: SyncClient(**_client_options()))


def new_worker() -> Worker:
    """Raise ImproperlyConfigured for wrong arguments."""
    options = _client_options()
    if callable(header := options.get("authorization")) and not isinstance(header, OAuth):
        options["authorization"] = lambda: in_own_thread(header)
    client = made("MILLRACE['CLIENT']", lambda: Client(**options))
    return made("MILLRACE['WORKER']", lambda: _RelayingWorker(client, **_read().get("WORKER", {})))


def outbox_alias() -> str | None:
    """Return the database of the outbox, if there is one. Raise ImproperlyConfigured."""
    alias: str | None = _read().get("OUTBOX")
    if alias is None or (alias in connections and connections[alias].vendor == "postgresql"):
        return alias
    found = connections[alias].display_name if alias in connections else "not in DATABASES"
    raise ImproperlyConfigured(
        f"Expected MILLRACE['OUTBOX'] to be the alias of a PostgreSQL database, but {alias!r} is "
        f"{found}. Name such a database, or remove the setting to send jobs after the commit"
    )


def made[T](setting: str, make: Callable[[], T]) -> T:
    """Return what `make` builds from a setting, and name that setting in an error."""
    try:
        return make()
    except (TypeError, ValueError, MillraceError) as error:
        raise ImproperlyConfigured(f"Expected valid options in {setting}, but: {error}") from error


def _client_options() -> dict[str, Any]:
    return dict(_read().get("CLIENT", {}))


def _read() -> dict[str, Any]:
    given = getattr(settings, "MILLRACE", {})
    if not isinstance(given, dict) or not given.keys() <= set(_KEYS):
        # The values may hold secrets.
        found = list(given) if isinstance(given, dict) else type(given).__name__
        raise ImproperlyConfigured(
            f"Expected MILLRACE to be a dict with keys out of {', '.join(_KEYS)}, but got {found}"
        )
    return given
