"""The table and its statements. `@millrace/outbox` has the same ones."""

from __future__ import annotations

import re
from typing import Any, NamedTuple

from millrace.errors import invalid_argument
from millrace.jobs import IfExists, OnExhausted, check_word

TABLE = "millrace_outbox"
KEEP_MS_DEFAULT = 24 * 3_600_000
_KEEP_MS_MIN = 600_000
_KEPT: dict[str, type] = {"tenantId": str, "id": str, "keepMs": int}
_JOB_NUMBERS = ("attempts", "priority", "backoffFromMs", "backoffToMs", "delayMs")
_RUN: dict[str, type] = {
    **dict.fromkeys(("onExhausted", "ifExists", "sequence", "queue"), str),
    **dict.fromkeys(("atMs", "keepCompletedMs", "keepFailedMs"), int),
    "tags": list,
}
_TAGS_MAX = 10
_NAME_LENGTHS_MAX = {"sequence": 200, "queue": 100}
_TYPES: dict[str, dict[str, type]] = {
    "job": _KEPT | _RUN | dict.fromkeys(_JOB_NUMBERS, int),
    "instance": {"tenantId": str, "version": int, "businessId": str},
    "message": _KEPT | {"correlationKey": str},
}


class Row(NamedTuple):
    """A row that a relay has claimed."""

    id: str
    kind: str
    name: str
    variables: str
    options: str
    tries: int
    age_ms: float
    unsure_ms: float | None
    """For how long an earlier try may have taken effect; None if none has."""


def checked_options(kind: str, options: object) -> dict[str, Any]:
    """Return the column `options`. Raise INVALID_ARGUMENT for what this kind cannot have."""
    if kind not in _TYPES or not isinstance(options, dict):
        raise invalid_argument("Expected a job, an instance or a message, with options by name")
    for name, value in options.items():
        wanted = _TYPES[kind].get(name)
        if wanted is None:
            raise invalid_argument(f"Expected options of the {kind}, but got {name!r}")
        if not isinstance(value, wanted) or isinstance(value, bool):
            raise invalid_argument(f"Expected {name} to be {wanted.__name__}, but got {value!r}")
    if options.get("id") == "":
        raise invalid_argument("Expected an id that is not empty, or none")
    if (keep_ms := options.get("keepMs", KEEP_MS_DEFAULT)) < _KEEP_MS_MIN:
        expected = "Expected the id to be kept for at least 10 minutes, to detect a repeat"
        raise invalid_argument(f"{expected}, but got {keep_ms} ms")
    _check_run(options)
    return options


def is_known_by_tag(options: dict[str, Any]) -> bool:
    """Return whether no id tells a repeat: it is freed, overridden, or excluded by a sequence."""
    overrides: bool = options.get("ifExists", "keep") != "keep"
    return overrides or options.get("onExhausted") == "fail" or "sequence" in options


def _check_run(options: dict[str, Any]) -> None:
    """Refuse what the broker would refuse only after the commit."""
    check_word("on_exhausted", OnExhausted, options.get("onExhausted"))
    check_word("if_exists", IfExists, options.get("ifExists"))
    if "id" in options and "sequence" in options:
        raise invalid_argument("Expected an id or a sequence, but got both: use a tag for the id")
    if "id" not in options and options.get("ifExists", "keep") != "keep":
        raise invalid_argument("Expected an id to which if_exists applies, but there is none")
    for name, most in _NAME_LENGTHS_MAX.items():
        pattern = rf"[^\x00-\x1f\x7f-\x9f\ud800-\udfff]{{1,{most}}}"
        if name in options and not re.fullmatch(pattern, options[name]):
            raise invalid_argument(f"Expected a {name} of 1 to {most} printable characters")
    tags, most = options.get("tags", ()), _TAGS_MAX - is_known_by_tag(options)
    fit = (isinstance(tag, str) and re.fullmatch(r"(?a)[A-Za-z][\w:.-]{0,99}", tag) for tag in tags)
    if len(tags) > most or not all(fit):
        expected = f"Expected up to {most} tags: a letter, then up to 99 letters, digits and '_-:.'"
        raise invalid_argument(f"{expected}, but got {tags!r}")


def quoted(table: str) -> str:
    """Return the name for SQL. PostgreSQL cuts at 63 bytes, and that of the index has 4 more."""
    if re.fullmatch(r"([a-z_][a-z0-9_]{0,62}\.)?[a-z_][a-z0-9_]{0,58}", table):
        return '"' + table.replace(".", '"."') + '"'
    expected = "Expected a table such as 'millrace_outbox' or 'app.outbox', in small letters"
    raise invalid_argument(f"{expected}, but got {table!r}")


def outbox_schema(table: str = TABLE) -> str:
    """Return the SQL that creates the table if it is missing. It needs PostgreSQL 13."""
    name, index = quoted(table), f'"{table.rpartition(".")[2]}_due"'
    return f"""CREATE TABLE IF NOT EXISTS {name} (
  id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  kind text NOT NULL CHECK (kind IN ('job', 'instance', 'message')),
  name text NOT NULL,
  variables json NOT NULL DEFAULT '{{}}',
  options json NOT NULL DEFAULT '{{}}',
  created_at timestamptz NOT NULL DEFAULT clock_timestamp(),
  due_at timestamptz NOT NULL DEFAULT clock_timestamp(),
  tries integer NOT NULL DEFAULT 0,
  unsure_since timestamptz,
  error text,
  failed_at timestamptz
);
CREATE INDEX IF NOT EXISTS {index} ON {name} (due_at) WHERE failed_at IS NULL;
"""


def insert_sql(table: str) -> str:
    """All parameters are texts, so that the JSON adapters of a driver do not matter."""
    return f"""INSERT INTO {quoted(table)} (id, kind, name, variables, options)
    VALUES ($1::text::uuid, $2, $3, $4::text::json, $5::text::json)"""


def claim_sql(table: str, rows_max: int, lease_ms: int) -> str:
    """Claim rows. Commit before sending, so that the next relay knows of the try."""
    return f"""WITH due AS MATERIALIZED (
      SELECT id, unsure_since FROM {quoted(table)} WHERE failed_at IS NULL AND due_at <= now()
      ORDER BY due_at LIMIT {rows_max} FOR UPDATE SKIP LOCKED
    ), claimed AS (
      UPDATE {quoted(table)} AS t
      SET tries = t.tries + 1, due_at = now() + {lease_ms} * interval '1 ms',
        unsure_since = coalesce(t.unsure_since, now())
      FROM due WHERE t.id = due.id RETURNING t.*, due.unsure_since AS earlier
    )
    SELECT id::text, kind, name, variables::text, options::text, tries,
      (extract(epoch FROM now() - created_at) * 1000)::float8 AS age_ms,
      (extract(epoch FROM now() - earlier) * 1000)::float8 AS unsure_ms
    FROM claimed ORDER BY created_at"""


def settle_sql(table: str) -> str:
    """Delete rows, and note failures. `tries` tells whether another relay has claimed one since."""
    return f"""WITH done AS (DELETE FROM {quoted(table)} WHERE id = ANY ($1::text::uuid[]))
    UPDATE {quoted(table)} AS t SET error = f.error, due_at = now() + f.wait_ms * interval '1 ms',
      failed_at = CASE WHEN f.is_final THEN now() END,
      unsure_since = CASE WHEN NOT f.is_unwritten THEN t.unsure_since END
    FROM json_to_recordset($2::text::json)
      AS f (
        id uuid, tries integer, error text, is_final boolean, is_unwritten boolean, wait_ms float8
      )
    WHERE t.id = f.id AND t.tries = f.tries"""
