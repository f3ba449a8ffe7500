"""Encrypts ("seals") an entire error message or log line with the key of a subject.

The subject is the owner of the data, such as a customer. The text is replaced by an "envelope", a
JSON object with the ciphertext. See "Sealed texts" in docs/reference/codec-format.md.
"""

import json
import re

from millrace.codec._envelope import MEMBER, fields_of
lazy from millrace.codec._contents import Contents

MESSAGE_BYTES_MAX = 6_000
"""The envelope of this many bytes fits the broker's 10,000 characters for an error message."""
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
