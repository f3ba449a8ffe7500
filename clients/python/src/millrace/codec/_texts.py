"""Seals a text as a whole. See "Sealed texts" in docs/reference/codec-format.md."""

import json
import re

from millrace.codec._envelope import MEMBER, fields_of
lazy from millrace.codec._contents import Contents

MESSAGE_BYTES_MAX = 6_000
"""The envelope of so many bytes fits the 10,000 characters of a message."""
_SEALED_TEXT = re.compile(r'\{"millrace:codec":\{(?:"\w+":(?:1|"(?:[^"\\]|\\.)*"),?){5}\}\}')


def seal_text(
    contents: Contents, subject: str, text: str, bytes_max: int = MESSAGE_BYTES_MAX
) -> str:
    """Cut a text after so many bytes, and return the JSON of its envelope."""
    payload = text.encode(errors="backslashreplace")[:bytes_max].decode(errors="ignore").encode()
    fields = contents.write("bytes", payload, subject, is_stored=False)
    return json.dumps({MEMBER: fields}, separators=(",", ":"), ensure_ascii=False)


def open_texts(contents: Contents, text: str) -> str:
    """Open each sealed text inside a text."""

    def opened(found: re.Match[str]) -> str:
        return contents.read(fields_of(json.loads(found[0]))).decode(errors="replace")

    return _SEALED_TEXT.sub(opened, text)
