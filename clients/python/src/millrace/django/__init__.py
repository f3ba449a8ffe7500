"""Millrace for Django. Add `"millrace.django"` to `INSTALLED_APPS`.

The setting `MILLRACE` may have these keys:

- `CLIENT`: the arguments of `SyncClient`.
- `WORKER`: the keyword arguments of `Worker`.
- `OUTBOX`: the alias of a PostgreSQL database, whose transactions then hold the enqueued jobs.
"""

from __future__ import annotations

import inspect
from typing import TYPE_CHECKING, Any, TypeVar, cast, overload

from django.core.signals import setting_changed
from django.db import DEFAULT_DB_ALIAS, connections
from django.utils.functional import SimpleLazyObject, empty, new_method_proxy

from millrace._sync.driver import run
from millrace.django._commit import at_commit
from millrace.django._refusals import check_job
from millrace.django._settings import new_client, new_worker, outbox_alias
from millrace.errors import invalid_argument
from millrace.jobs import NewJob
from millrace.outbox import Outbox, outbox

if TYPE_CHECKING:
    from collections.abc import Callable

    from typing_extensions import Unpack

    from millrace._values import Record
    from millrace.jobs import EnqueueOptions, JobDefinition
    from millrace.sync_client import SyncClient
    from millrace.worker import Worker

__all__ = ["client", "enqueue_on_commit", "worker"]

_In = TypeVar("_In")
_OUTBOX_OPTIONS = frozenset(inspect.signature(Outbox.enqueue).parameters)


class _Lazy(SimpleLazyObject):  # type: ignore[type-arg] # It takes no argument at run time.
    """Django forwards no methods of a context manager."""

    __enter__ = new_method_proxy(lambda made: made.__enter__())
    __exit__ = new_method_proxy(lambda made, *end: made.__exit__(*end))
    __aenter__ = new_method_proxy(lambda made: made.__aenter__())
    __aexit__ = new_method_proxy(lambda made, *end: made.__aexit__(*end))


client = cast("SyncClient", _Lazy(new_client))
"""The client of the project, for all threads and processes."""
worker = cast("Worker", _Lazy(new_worker))
"""What `manage.py millrace_worker` runs. Register handlers in the module `tasks` of an app."""


@overload
def enqueue_on_commit(
    job: JobDefinition[_In, Any],
    variables: _In,
    *,
    using: str | None = None,
    **options: Unpack[EnqueueOptions],
) -> None: ...


@overload
def enqueue_on_commit(
    job: str,
    variables: Record | None = None,
    *,
    using: str | None = None,
    **options: Unpack[EnqueueOptions],
) -> None: ...


def enqueue_on_commit(
    job: Any, variables: Any = None, *, using: str | None = None, **options: Any
) -> None:
    """Enqueue a job if the open transaction commits, or at once if none is open.

    The options are those of `Client.enqueue`. `using` is the alias of the database, by default
    that of the outbox, else `default`. Wrong arguments raise INVALID_ARGUMENT before the commit.
    Without the outbox, the job is sent after the commit. If the broker refuses it then, the other
    jobs of the transaction are sent before `MillraceError` is raised.
    """
    _enqueue(job, variables, options, using=using)


def _enqueue(
    job: Any,
    variables: Any,
    options: dict[str, Any],
    *,
    using: str | None = None,
    announce: Callable[[], None] | None = None,
) -> None:
    """`announce` is called once the broker or the outbox has the job for good."""
    inner = client._inner
    if (alias := outbox_alias()) is None:
        connection = connections[using or DEFAULT_DB_ALIAS]
        _require_autocommit(connection)
        # The message is made now: the variables may change, and a refusal can still roll back.
        request = run(inner._message_of(NewJob(job, variables, **options)))
        check_job(request)

        def send() -> None:
            run(inner._enqueue_one(request))
            if announce is not None:
                announce()

        at_commit(connection, send)
        return
    if using not in {None, alias}:
        raise invalid_argument(f"Expected the database of the outbox, {alias!r}, but got {using!r}")
    if lacking := sorted(options.keys() - _OUTBOX_OPTIONS):
        raise invalid_argument(f"Expected options of the outbox, but got {', '.join(lacking)}")
    rows = outbox(connections[alias], require_transaction=False, edition=inner._edition)
    rows.enqueue(job, variables, **options)
    if announce is not None:
        at_commit(connections[alias], announce)


def _require_autocommit(connection: Any) -> None:
    """Django tells nobody how a transaction ends that the program commits by hand."""
    if connection.in_atomic_block:
        is_on = connection.commit_on_exit
    elif connection.connection is None:
        is_on = connection.settings_dict["AUTOCOMMIT"]
    else:
        is_on = connection.autocommit
    if not is_on:
        raise invalid_argument(
            f"Expected autocommit in the database {connection.alias!r}, but it is off, so a "
            "rollback would not stop the job. Turn it on and use transaction.atomic, or set "
            "MILLRACE['OUTBOX']"
        )


def _follow_settings(*, setting: str, **_: object) -> None:
    if setting == "MILLRACE":
        vars(client)["_wrapped"] = empty


setting_changed.connect(_follow_settings)
