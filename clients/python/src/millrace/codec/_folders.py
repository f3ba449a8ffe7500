"""The payload codec's object store and key store in folders, in a layout that all SDKs share.

Each "subject" (whose data a key encrypts, such as a customer) has a subfolder of the key store:

- `1.key`, `2.key` and so on are its keys, of which the highest is current.
- Each `*.use` file records a "use": a subject variable, tenant and cluster for which the keys have
  encrypted data. `millrace erase` reads them, to spare keys that another cluster needs.
- `deleted` is a tombstone, once the keys are destroyed.

See docs/reference/codec-format.md.
"""

import errno
import hashlib
import json
import os
import re
import sys
import time
import uuid
from pathlib import Path

from millrace._time import Duration, seconds
from millrace.codec._envelope import KEY_BYTES, checked_object_id, mark_name
from millrace.codec._errors import CodecError
from millrace.codec._options import SubjectKey

_DELETED = "deleted"
_USES_MAX = 64
"""Most uses per subject. Beyond it, the empty use `{}` marks the list as incomplete."""
_KEY_FILE = re.compile(r"[1-9][0-9]{0,14}\.key")


class FolderStore:
    """Keeps objects as files of a folder, which must exist and be shared by all programs."""

    def __init__(self, path: str | Path) -> None:
        self._folder = Path(path).absolute()

    def put(self, object_id: str, content: bytes) -> None:
        """Write an object durably."""
        # Nobody knows the id before this returns, so nobody sees a part of the file.
        _write(_existing(self._folder) / checked_object_id(object_id), content, 0o666)
        _sync(self._folder)

    def get(self, object_id: str) -> bytes | None:
        """Read an object. Return None if there is none."""
        return _read(_existing(self._folder) / checked_object_id(object_id))

    def mark_cluster(self, identity: str) -> None:
        """Record that a cluster uses this store, so that no other one deletes its objects."""
        (_existing(self._folder) / mark_name(identity)).mkdir(exist_ok=True)
        _sync(self._folder)


class FolderKeys:
    """Keeps keys as unencrypted files of a folder, which must exist and be shared by all programs.

    Its file system needs hard links. Keep it apart from the broker's data and backups. A subject
    whose newest key is older than `rotate_after` gets a new one with its next write.
    """

    def __init__(self, path: str | Path, *, rotate_after: Duration | None = None) -> None:
        self._root = Path(path).absolute()
        self._age_max = float("inf") if rotate_after is None else seconds(rotate_after)
        if self._age_max <= 0:
            raise ValueError(f"Expected a positive rotate_after, but got {rotate_after}")

    def current(self, subject: str) -> SubjectKey:
        """Return the newest key, and create the first one."""
        newest = self._newest(subject)
        if newest > 0:
            key = self._key(subject, newest)
            written = (self._folder(subject) / f"{newest}.key").stat().st_mtime
            if time.time() - written <= self._age_max:
                return key
        return self._create(subject, newest + 1)

    def get(self, subject: str, key_id: str) -> bytes | None:
        """Return None if there is no such key."""
        folder, name = self._folder(subject), f"{key_id}.key"
        key = _read(folder / name) if _KEY_FILE.fullmatch(name) else None
        # After the read, so that a key which is being deleted does not count as missing.
        if (folder / _DELETED).exists():
            raise _deleted(subject)
        return key

    def rotate(self, subject: str) -> SubjectKey:
        """Add a key, which becomes the current one. Earlier keys still open their values."""
        return self._create(subject, self._newest(subject) + 1)

    def delete(self, subject: str) -> int:
        """Destroy all keys of a subject for good, and return their number. It can be repeated."""
        folder = self._folder(subject)
        folder.mkdir(0o700, exist_ok=True)
        _write(folder / _DELETED, b"", 0o600)
        _sync(folder, self._root)
        files = [file for file in folder.iterdir() if file.name != _DELETED]
        for file in files:
            file.unlink(missing_ok=True)
        _sync(folder)
        return sum(1 for file in files if _KEY_FILE.fullmatch(file.name))

    def _note_use(self, subject: str, use: dict[str, str]) -> None:
        folder = self._folder(subject)
        text = json.dumps(use, ensure_ascii=False, separators=(",", ":")).encode()
        if _use_file(folder, text).exists() or (folder / _DELETED).exists():
            return
        kinds = [file.suffix for file in folder.glob("*")]
        count = kinds.count(".use")
        try:
            if count >= _USES_MAX or (count == 0 and ".key" in kinds):
                _write_use(folder, b"{}")
            if count < _USES_MAX:
                _write_use(folder, text)
        except OSError as error:
            # Recording a use is optional. A program with read-only access must still encrypt, and a
            # concurrent deletion removes temporary files.
            if error.errno not in {errno.EROFS, errno.EACCES, errno.EPERM, errno.ENOENT}:
                raise

    def _folder(self, subject: str) -> Path:
        return _existing(self._root) / hashlib.sha256(subject.encode()).hexdigest()

    def _newest(self, subject: str) -> int:
        try:
            files = list(self._folder(subject).iterdir())
        except FileNotFoundError:
            return 0
        if any(file.name == _DELETED for file in files):
            raise _deleted(subject)
        return max((int(file.stem) for file in files if _KEY_FILE.fullmatch(file.name)), default=0)

    def _key(self, subject: str, number: int) -> SubjectKey:
        if (key := self.get(subject, str(number))) is None:
            reason = f"Expected the key {number} of the subject {subject!r}, but it was removed"
            raise CodecError("key-missing", reason)
        return SubjectKey(str(number), key)

    def _create(self, subject: str, number: int) -> SubjectKey:
        folder = self._folder(subject)
        folder.mkdir(0o700, exist_ok=True)
        draft, file = folder / f"{uuid.uuid4()}.tmp", folder / f"{number}.key"
        try:
            _write(draft, os.urandom(KEY_BYTES), 0o600)
            # Unlike a rename, a link does not replace the key of a process that was first.
            os.link(draft, file)
        except OSError as error:
            # Another process may have created the key first, or a concurrent deletion may have
            # removed the temporary file.
            if not isinstance(error, FileExistsError) and not (folder / _DELETED).exists():
                raise
        finally:
            draft.unlink(missing_ok=True)
        if (folder / _DELETED).exists():
            file.unlink(missing_ok=True)
        _sync(folder, self._root)
        return self._key(subject, number)


def _use_file(folder: Path, text: bytes) -> Path:
    return folder / f"{hashlib.sha256(text).hexdigest()}.use"


def _write_use(folder: Path, text: bytes) -> None:
    draft, file = folder / f"{uuid.uuid4()}.tmp", _use_file(folder, text)
    if not file.exists():
        folder.mkdir(0o700, exist_ok=True)
        _write(draft, text, 0o600)
        draft.replace(file)
        _sync(folder)


def _deleted(subject: str) -> CodecError:
    return CodecError(
        "key-deleted",
        f"The keys of the subject {subject!r} were deleted. Its values cannot be read or written "
        "any more. Cancel the instance, or use a new subject",
    )


def _existing(folder: Path) -> Path:
    """Require the folder. Creating it would hide a typo, or a volume that is not mounted."""
    if not folder.is_dir():
        reason = f"Expected the folder {folder} of the codec, but it does not exist"
        raise CodecError("unavailable", f"{reason}. Create or mount it")
    return folder


def _read(path: Path) -> bytes | None:
    try:
        return path.read_bytes()
    except FileNotFoundError:
        return None


def _write(path: Path, content: bytes, mode: int) -> None:
    with open(path, "wb", opener=lambda name, flags: os.open(name, flags, mode)) as file:
        file.write(content)
        file.flush()
        os.fsync(file.fileno())


def _sync(*folders: Path) -> None:
    # Windows cannot sync a folder.
    for folder in () if sys.platform == "win32" else folders:
        descriptor = os.open(folder, os.O_RDONLY)
        try:
            os.fsync(descriptor)
        finally:
            os.close(descriptor)
