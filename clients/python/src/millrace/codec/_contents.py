"""Turns the bytes of a value (the payload) into the fields of an "envelope", and back.

An envelope is the JSON object that the codec sends in place of the value. Its content may be
encrypted ("sealed") with AES-256-GCM under the key of a subject, such as a customer. It is either
inline or "stored" in an object store.
"""

import base64
import hashlib
import hmac
import os

from millrace.codec._envelope import CONTENT_BYTES_MAX, KEY_BYTES, KEY_ID, MEMBER, Fields, matches
from millrace.codec._errors import CodecError, asking
from millrace.codec._folders import FolderKeys
lazy from millrace.codec._marks import Owner
lazy from millrace.codec._options import Encrypt, KeyStore, ObjectStore, Offload, SubjectKey

_NONCE_BYTES = 12


class Contents:
    """Serves one set of variables, and caches keys only so long, so a deletion works at once."""

    def __init__(
        self, offload: Offload | None, encrypt: Encrypt | None, owner: Owner | None
    ) -> None:
        self._offload, self._encrypt, self._owner = offload, encrypt, owner
        self._current: dict[str, SubjectKey] = {}
        self._keys: dict[tuple[str, str], bytes] = {}

    def write(self, kind: str, payload: bytes, subject: str | None, *, is_stored: bool) -> Fields:
        """Without a subject the payload is not sealed."""
        fields: Fields = {"v": 1, "type": kind}
        content = payload
        # The cipher has a limit of its own, and sealing only adds bytes.
        if subject is not None and len(payload) <= CONTENT_BYTES_MAX:
            current = self._current_key(subject)
            fields.update(subject=subject, key=current.id)
            content = _seal(payload, current.key, fields)
        if len(content) > CONTENT_BYTES_MAX:
            reason = f"Expected at most {CONTENT_BYTES_MAX} bytes, but the value has {len(content)}"
            raise CodecError("too-large", f"{reason}. Split it")
        if not is_stored:
            return {**fields, "data": base64.b64encode(content).decode()}
        object_id = os.urandom(16).hex()
        self._mark_store()
        with asking("object"):
            self._object_store().put(object_id, content)
        digest = hashlib.sha256(content).hexdigest()
        return {**fields, "object": object_id, "size": len(content), "sha256": digest}

    def name_digest(self, name: str, subject: str) -> str:
        """Return a digest that only the subject's key can make, in 32 hexadecimal digits."""
        text = f"{MEMBER}:name\n{name}".encode()
        return hmac.digest(self._current_key(subject).key, text, "sha256").hex()[:32]

    def read(self, fields: Fields) -> bytes:
        """Return the payload of checked fields."""
        # The key comes first: without it a download is of no use.
        key = self._key(fields["subject"], fields["key"]) if "subject" in fields else None
        content = self._load(fields) if "object" in fields else base64.b64decode(fields["data"])
        return content if key is None else _open(content, key, fields)

    def note_uses(self, subjects: set[str]) -> None:
        """Record that this cluster uses the stores and these subjects' keys, without writing."""
        self._mark_store()
        for subject in subjects:
            self._current_key(subject)

    def _mark_store(self) -> None:
        if self._owner is not None and self._offload is not None:
            self._owner.mark(self._offload.store)

    def _note_key_use(self, subject: str) -> None:
        if self._encrypt is None or not isinstance(self._encrypt.keys, FolderKeys):
            return
        use = {"subjectName": self._encrypt.subject}
        if self._owner is not None:
            use.update(tenantId=self._owner.tenant_id, clusterIdentity=self._owner.identity())
        self._encrypt.keys._note_use(subject, {name: one for name, one in use.items() if one})

    def _load(self, fields: Fields) -> bytes:
        object_id = fields["object"]
        with asking("object"):
            found = self._object_store().get(object_id)
            content = None if found is None else bytes(found)
        if content is None:
            raise CodecError(
                "object-missing",
                f"Expected the object {object_id} in the store, but it is missing. Give all "
                "clients and workers the same store, restore the object, or set the variable anew",
            )
        if (len(content), hashlib.sha256(content).hexdigest()) != (
            fields["size"],
            fields["sha256"],
        ):
            reason = f"The object {object_id} is not the one that was stored"
            raise CodecError("damaged", f"{reason}. Restore it, or set the variable anew")
        return content

    def _current_key(self, subject: str) -> SubjectKey:
        with asking("key"):
            if subject not in self._current:
                self._note_key_use(subject)
            current = self._current.get(subject) or self._key_store().current(subject)
            if len(current.key) != KEY_BYTES or not matches(KEY_ID, current.id):
                expected = f"{KEY_BYTES} bytes and an id like {KEY_ID.pattern} for {subject!r}"
                raise CodecError("damaged", f"Expected the key store to give {expected}")
        self._current[subject] = current
        return current

    def _key(self, subject: str, key_id: str) -> bytes:
        with asking("key"):
            key = self._keys.get((subject, key_id)) or self._key_store().get(subject, key_id)
        if key is None:
            raise CodecError(
                "key-missing",
                f"Expected the key {key_id!r} of the subject {subject!r}, but it is missing. Give "
                "all clients and workers the same key store, or restore the key",
            )
        self._keys[subject, key_id] = key
        return key

    def _key_store(self) -> KeyStore:
        if self._encrypt is None:
            reason = "The value is sealed, but this codec has no key store"
            raise CodecError("not-configured", f"{reason}. Give it the option 'encrypt'")
        return self._encrypt.keys

    def _object_store(self) -> ObjectStore:
        if self._offload is None:
            reason = "The value is stored, but this codec has no object store"
            raise CodecError("not-configured", f"{reason}. Give it the option 'offload'")
        return self._offload.store


def _associated(fields: Fields) -> bytes:
    return f"{MEMBER}:1\n{fields['type']}\n{fields['key']}\n{fields['subject']}".encode()


def _seal(payload: bytes, key: bytes, fields: Fields) -> bytes:
    from cryptography.hazmat.primitives.ciphers.aead import AESGCM  # noqa: PLC0415 - an extra

    nonce = os.urandom(_NONCE_BYTES)
    return nonce + AESGCM(key).encrypt(nonce, payload, _associated(fields))


def _open(content: bytes, key: bytes, fields: Fields) -> bytes:
    from cryptography.exceptions import InvalidTag  # noqa: PLC0415 - an extra
    from cryptography.hazmat.primitives.ciphers.aead import AESGCM  # noqa: PLC0415

    nonce, rest = content[:_NONCE_BYTES], content[_NONCE_BYTES:]
    try:
        return AESGCM(key).decrypt(nonce, rest, _associated(fields))
    except InvalidTag, TypeError, ValueError:
        raise CodecError(
            "damaged",
            f"The key {fields['key']!r} of the subject {fields['subject']!r} does not open the "
            "value. The value was changed, or sealed with another key store",
        ) from None
