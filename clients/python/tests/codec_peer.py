"""Writes and reads values for the other SDKs.

test/conformance/languages/codec-pairs.ts describes its lines.
"""

import base64
import json
import sys
from typing import Any

from millrace.codec import Codec, Encrypt, FolderKeys, FolderStore, Offload


def with_bytes(members: dict[str, Any]) -> object:
    return base64.b64decode(members["$bytes"]) if "$bytes" in members else members


def main(folder: str) -> None:
    keys = FolderKeys(folder)
    encrypt = Encrypt(keys, variables=["iban", "passport"], subject="customerId")
    codec = Codec(offload=Offload(FolderStore(folder)), encrypt=encrypt)
    for line in sys.stdin.buffer:
        verb, text = line.decode().removesuffix("\n").split(" ", 1)
        if verb == "write":
            print(json.dumps(codec.encode(json.loads(text, object_hook=with_bytes))))
        elif verb == "read":
            read = codec.decode(json.loads(text))
            print(json.dumps(read, default=lambda data: base64.b64encode(data).decode()))
        else:
            print(keys.rotate(text).id)


if __name__ == "__main__":
    main(sys.argv[1])
