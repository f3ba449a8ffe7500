"""Converts values to the "standard form" that the SDKs of all languages share.

Durations become ISO 8601 strings, and bytes become Base64: see docs/reference/sdks.md. Runs
(enqueued jobs) that an old release has started have "format 0", with other rules for bytes.
"""

import base64
import contextlib
import copy
import dataclasses
from collections import deque
from collections.abc import Mapping
from datetime import timedelta
from enum import Enum
from typing import TYPE_CHECKING, Any, get_args

from millrace._json import is_plain
from millrace._pydantic_input import config_of, fields_of, is_of_pydantic
from millrace._values import is_record, plain_model

if TYPE_CHECKING:
    from millrace._contract.gateway.gateway_pb2 import ActivatedJob
    from millrace._worker.held import HeldJob

_BINARY = (bytes, bytearray, memoryview)


def is_of_old_run(wire: ActivatedJob) -> bool:
    """Return whether the job's run has format 0. A process does not record its format."""
    return wire.HasField("runEdition") and not wire.runEdition


def for_run(value: Any, held: HeldJob) -> Any:
    """Convert a result or a checkpoint."""
    keeps_text = is_of_old_run(held.wire)
    return in_standard_form(value, has_codec=held.codec is not None, keeps_text=keeps_text)


def in_standard_form(value: Any, *, has_codec: bool = False, keeps_text: bool = False) -> Any:
    """Return a copy with strings for durations and bytes. A codec encodes bytes itself.

    `keeps_text`: the `bytes` of a Pydantic model are UTF-8 text, as in runs of format 0.
    """

    def converted(part: Any) -> Any:
        part = part.value if isinstance(part, Enum) else part
        if isinstance(part, timedelta):
            return _duration_text(part)
        if isinstance(part, _BINARY):
            return part if has_codec else base64.b64encode(part).decode()
        if isinstance(part, Mapping):
            return {name: converted(item) for name, item in part.items()}
        if isinstance(part, list | tuple):
            return [converted(item) for item in part]
        if hasattr(type(part), "model_dump"):
            model = part if keeps_text else _with_base64(part)
            given = model.model_dump(mode="json", by_alias=True, exclude_unset=True)
            return converted(_without_unset(plain_model(model, restores_durations=True), given))
        if is_record(part):
            return {x.name: converted(getattr(part, x.name)) for x in dataclasses.fields(part)}
        return part

    # Errors are ignored here, because writing the JSON reports them again with their path.
    with contextlib.suppress(Exception):
        if not is_plain(value):
            return converted(value)
    return value


def _without_unset(written: Any, given: Any) -> Any:
    """Leave out the None of a field that was not set, so that it arrives unset."""
    if isinstance(written, dict) and isinstance(given, dict):
        return {
            name: _without_unset(item, given.get(name))
            for name, item in written.items()
            if item is not None or name in given
        }
    if isinstance(written, list) and isinstance(given, list) and len(written) == len(given):
        return list(map(_without_unset, written, given, strict=False))
    return written


def _duration_text(duration: timedelta) -> str:
    """Write ISO 8601 without days, whose length depends on the calendar."""
    seconds, micros = divmod(abs(duration) // timedelta(microseconds=1), 1_000_000)
    amounts = (seconds // 3_600, seconds // 60 % 60, f"{seconds % 60}.{micros:06}".rstrip("0"))
    texts = (str(amount).rstrip(".") for amount in amounts)
    parts = "".join(text + unit for text, unit in zip(texts, "HMS", strict=True) if text != "0")
    return f"{'-' if duration < timedelta(0) else ''}PT{parts or '0S'}"


def own_forms(kind: Any) -> set[str]:
    """Return the fields of a Pydantic class that say themselves how they are written."""
    fields, decorators = fields_of(kind), kind.__pydantic_decorators__
    named = {name for one in decorators.field_serializers.values() for name in one.info.fields}
    if "*" in named or config_of(kind).get("ser_json_bytes", "utf8") != "utf8":
        return set(fields)
    return named | {
        name for name, one in fields.items() if any(map(_is_form, [one.annotation, *one.metadata]))
    }


def _is_form(part: object) -> bool:
    from pydantic import EncodedBytes, PlainSerializer, WrapSerializer  # noqa: PLC0415 - optional

    is_own = isinstance(part, EncodedBytes | PlainSerializer | WrapSerializer)
    return is_own or any(map(_is_form, get_args(part)))


def _with_base64(value: Any) -> Any:
    """Return a copy with its bytes in Base64, since Pydantic writes bytes as UTF-8 text."""
    kind = type(value)
    if kind in {bytes, bytearray}:
        return kind(base64.b64encode(value))
    if kind in {list, tuple, set, frozenset, deque}:
        return kind(map(_with_base64, value))
    if kind is dict:
        return {name: _with_base64(item) for name, item in value.items()}
    if is_of_pydantic(kind):
        names = fields_of(kind).keys() - own_forms(kind)
    elif dataclasses.is_dataclass(kind):
        names = {one.name for one in dataclasses.fields(kind)}
    else:
        return value
    copied = copy.copy(value)
    for name in names:
        object.__setattr__(copied, name, _with_base64(getattr(value, name)))
    return copied
