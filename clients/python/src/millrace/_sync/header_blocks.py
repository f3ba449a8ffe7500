"""HTTP/2 header compression (HPACK, RFC 7541), for the blocking transport of `SyncClient`.

It uses no dynamic table. A block then does not depend on earlier ones, and can be cached.
"""

import functools

Fields = tuple[tuple[str, str], ...]

_BLOCKS_MAX = 16
"""Converted blocks that are kept. Most calls have the same fields."""
_INTEGER_BITS_MAX = 28
_NO_TABLE = b"\x20"
"""Sets the size of the table to 0. A server that has lowered its limit insists on an update."""
_NEVER_INDEXED = b"\x10"
_STATIC_FIELDS = 61
_STATUSES = dict(enumerate(("200", "204", "206", "304", "400", "404", "500"), 8))
"""Of appendix A. No caller reads another field of that table."""
_SYMBOLS_BY_BITS = {
    5: b"012aceiost",
    6: b" %-./3456789=A_bdfghlmnpru",
    7: b":BCDEFGHIJKLMNOPQRSTUVWYjkqvwxyz",
    8: b"&*,;XZ",
    10: b'!"()?',
    11: b"'+|",
    12: b"#>",
    13: b"\x00$@[]~",
    14: b"^}",
    15: b"<`{",
    19: bytes.fromhex("5cc3d0"),
    20: bytes.fromhex("808283a2b8c2e0e2"),
    21: bytes.fromhex("99a1a7acb0b1b3d1d8d9e3e5e6"),
    22: bytes.fromhex("8184858688929a9ca0a3a4a9aaadb2b5b9babbbdbec4c6e4e8e9"),
    23: bytes.fromhex("0187898a8b8c8d8f93959697989b9d9ea5a6a8aeafb4b6b7bcbfc5e7ef"),
    24: bytes.fromhex("098e9091949fabced7e1eced"),
    25: bytes.fromhex("c7cfeaeb"),
    26: bytes.fromhex("c0c1c8c9cacdd2d5dadbeef0f2f3ff"),
    27: bytes.fromhex("cbccd3d4d6dddedff1f4f5f6f7f8fafbfcfdfe"),
    28: bytes.fromhex("020304050607080b0c0e0f1011121314151718191a1b1c1d1e1f7fdcf9"),
    30: b"\n\r\x16",
}
"""The Huffman code of appendix B. It is canonical, so the lengths determine it."""
_CODE_BITS_MAX = max(_SYMBOLS_BY_BITS)


@functools.lru_cache(maxsize=_BLOCKS_MAX)
def encode(fields: Fields) -> bytes:
    """Return the block of a request."""
    written = (_NEVER_INDEXED + _literal(name) + _literal(value) for name, value in fields)
    return _NO_TABLE + b"".join(written)


@functools.lru_cache(maxsize=_BLOCKS_MAX)
def decode(block: bytes) -> Fields:
    """Return `:status` and the fields that have a name of their own. Raise ValueError."""
    fields, at = [], 0
    while at < len(block):
        first = block[at]
        bits = 7 if first & 0x80 else 6 if first & 0x40 else 5 if first & 0x20 else 4
        index, at = _integer(block, at, bits)
        if bits == 5:  # A new size of the table.
            continue
        if index > _STATIC_FIELDS:
            raise ValueError("a header is in a table, though the settings allow none")
        name, value = ":status" if index in _STATUSES else "", _STATUSES.get(index, "")
        if bits != 7:
            if index == 0:
                name, at = _text(block, at)
            value, at = _text(block, at)
        if name:
            fields.append((name, value))
    return tuple(fields)


def _literal(text: str) -> bytes:
    raw = text.encode()
    if len(raw) < 0x7F:
        return bytes([len(raw)]) + raw
    length, rest = [0x7F], len(raw) - 0x7F
    while rest >= 0x80:
        length.append(rest & 0x7F | 0x80)
        rest >>= 7
    return bytes([*length, rest]) + raw


def _integer(block: bytes, at: int, bits: int) -> tuple[int, int]:
    """Return the number with a prefix of so many bits, and the place behind it."""
    full = (1 << bits) - 1
    if at < len(block) and (number := block[at] & full) < full:
        return number, at + 1
    number = full
    for count, byte in enumerate(block[at + 1 : at + 1 + _INTEGER_BITS_MAX // 7]):
        number += (byte & 0x7F) << 7 * count
        if byte < 0x80:
            return number, at + count + 2
    raise ValueError("a number in a header has no end")


def _text(block: bytes, at: int) -> tuple[str, int]:
    length, start = _integer(block, at, 7)
    if len(raw := block[start : start + length]) < length:
        raise ValueError("a header is cut off")
    return (_unpacked(raw) if block[at] & 0x80 else raw).decode(errors="replace"), start + length


def _unpacked(packed: bytes) -> bytes:
    symbols, found, code = _symbols(), bytearray(), ""
    for bit in f"{int.from_bytes(packed, 'big'):0{8 * len(packed)}b}" if packed else "":
        code += bit
        if code in symbols:
            found.append(symbols[code])
            code = ""
        elif len(code) == _CODE_BITS_MAX:
            break
    if "0" in code or len(code) > 7:
        raise ValueError("a header has a wrong Huffman code")
    return bytes(found)


@functools.cache
def _symbols() -> dict[str, int]:
    symbols, code = {}, 0
    for bits in range(1, _CODE_BITS_MAX + 1):
        for symbol in _SYMBOLS_BY_BITS.get(bits, b""):
            symbols[f"{code:0{bits}b}"] = symbol
            code += 1
        code <<= 1
    return symbols
