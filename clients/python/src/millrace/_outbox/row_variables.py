"""Encodes the variables of an outbox row with the client's payload codec, and caches the result.

Otherwise each try to send the row would upload its large values to the object store again.
"""

import hashlib
import json
import time
from typing import TYPE_CHECKING
from weakref import WeakKeyDictionary

from millrace._json import dump_variables, encoded, load_variables
from millrace._outbox.binary_values import with_binary_values
from millrace._outbox.table import checked_options

if TYPE_CHECKING:
    from millrace._connection import Connection
    from millrace._outbox.table import Row
    from millrace.codec import Codec

_ROWS_MAX = 1_000
_KEEP_SECONDS_MAX = 600
"""How long a result is cached. Garbage collection may delete older uploads of an unsent row."""
_LENGTH_MAX = 65_536
"""Most characters of encoded variables that are kept."""

_kept: WeakKeyDictionary[Codec, dict[bytes, tuple[str, float]]] = WeakKeyDictionary()


async def encoded_variables(row: Row, codec: Codec, connection: Connection | None = None) -> str:
    """Return the JSON for the broker."""
    kept = _kept.setdefault(codec, {})
    # The key includes the variables, because an operator may correct a failed row in the table.
    key = hashlib.sha256((row.id + row.variables).encode()).digest()
    if (known := kept.get(key)) and time.time() < known[1]:
        return known[0]
    options = checked_options(row.kind, json.loads(row.options))
    keys = [options.get(name) for name in ("id", "businessId", "correlationKey", "sequence")]
    keys += options.get("tags", [])
    keys += [row.name] if row.kind == "message" else []
    variables = with_binary_values(load_variables(row.variables))
    text = dump_variables(
        await encoded(variables, codec, connection, options.get("tenantId"), *keys)
    )
    if len(text) <= _LENGTH_MAX and '"sha256":' in text:
        kept[key] = text, time.time() + _KEEP_SECONDS_MAX
        if len(kept) > _ROWS_MAX:
            del kept[next(iter(kept))]
    return text
