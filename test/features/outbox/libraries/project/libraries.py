"""Commits and rolls back rows with each library, on the database whose URL is the argument."""

import asyncio
import contextlib
import sys
import uuid
from collections.abc import Iterator
from urllib.parse import urlparse

import asyncpg
import django
import psycopg
import psycopg2
from django.conf import settings
from django.db import connection, transaction
from sqlalchemy import create_engine
from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine
from sqlalchemy.orm import Session, scoped_session, sessionmaker

from millrace import MillraceError
from millrace._outbox.drivers import OwnConnection
from millrace._outbox.table import TABLE, claim_sql, settle_sql
from millrace.outbox import async_outbox, outbox

URL = sys.argv[1]
VARIABLES = {"text": "it's 100% :p1 $1 ? \\ ü"}
ROUNDS = 8
"""More than the five after which psycopg prepares a statement."""


def expect_rows(title: str, count: int = 1) -> None:
    with psycopg.connect(URL) as own:
        rows = own.execute(f"DELETE FROM {TABLE} RETURNING name, variables").fetchall()
    assert rows == [("kept", VARIABLES)] * count, (title, rows)
    print("ok", title)


@contextlib.contextmanager
def refused() -> Iterator[None]:
    try:
        yield
    except MillraceError as error:
        assert error.code == "INVALID_ARGUMENT"
    else:
        raise AssertionError("Expected a refusal")


def url_of(driver: str) -> str:
    return URL.replace("postgres:", f"postgresql+{driver}:")


def try_sqlalchemy(driver: str, **arguments: object) -> None:
    engine = create_engine(url_of(driver), connect_args=arguments)
    for own in (Session(engine), scoped_session(sessionmaker(engine)), engine.connect()):
        for name, end in (("undone", own.rollback), ("kept", own.commit)):
            outbox(own).enqueue(name, VARIABLES)
            end()
        own.close()
    with refused():
        outbox(engine)
    with engine.connect() as own, refused():
        outbox(own.execution_options(isolation_level="AUTOCOMMIT")).enqueue("refused")
    expect_rows(f"SQLAlchemy on {driver}", 3)


async def try_async_sqlalchemy() -> None:
    unique = {"prepared_statement_name_func": lambda: uuid.uuid4().hex, "statement_cache_size": 0}
    url = url_of("asyncpg") + "?prepared_statement_cache_size=0"
    engine = create_async_engine(url, connect_args=unique)
    for own in (AsyncSession(engine), await engine.connect()):
        for name, end in (("undone", own.rollback), ("kept", own.commit)):
            await async_outbox(own).enqueue(name, VARIABLES)
            await end()
        await own.close()
    async with engine.begin() as own:
        raw = await own.get_raw_connection()
        with refused():
            await async_outbox(raw.driver_connection).enqueue("refused")
    await engine.dispose()
    expect_rows("SQLAlchemy on asyncpg", 2)


def try_django() -> None:
    url = urlparse(URL)
    database = {"HOST": url.hostname, "PORT": url.port, "USER": url.username, "NAME": url.path[1:]}
    database["ENGINE"] = "django.db.backends.postgresql"
    settings.configure(DATABASES={"default": database, "other": dict(database)})
    django.setup()
    for name in ("undone", "kept"):
        with transaction.atomic():
            outbox(connection).enqueue(name, VARIABLES)
            transaction.set_rollback(name == "undone")
    with transaction.atomic(using="other"), refused():
        outbox(connection).enqueue("refused")
    expect_rows("Django")


async def try_asyncpg_pool() -> None:
    async def write(name: str) -> None:
        async with pool.acquire() as own:
            begun = own.transaction()
            await begun.start()
            await async_outbox(own).enqueue(name, VARIABLES)
            await (begun.commit() if name == "kept" else begun.rollback())

    async with asyncpg.create_pool(URL, min_size=1, max_size=3) as pool:
        await asyncio.gather(*map(write, ["undone", "kept"] * ROUNDS))
    expect_rows("a pool of asyncpg", ROUNDS)


async def try_relays() -> None:
    async def relay(database: OwnConnection) -> None:
        for _ in range(ROUNDS):
            assert await database.run(claim_sql(TABLE, 1, 1_000)) == []
            await database.run(settle_sql(TABLE), "{}", "[]")
        await database.close()

    drivers = [asyncpg, psycopg, psycopg.AsyncConnection, psycopg2] * 2
    await asyncio.gather(*(relay(OwnConnection(lambda d=d: d.connect(URL), 60)) for d in drivers))
    print("ok the statements of relays")


try_sqlalchemy("psycopg", prepare_threshold=None)
try_sqlalchemy("psycopg2")
try_django()
for attempt in (try_async_sqlalchemy, try_asyncpg_pool, try_relays):
    asyncio.run(attempt())
