"""Encrypts ("seals") named variables and moves large ones to an object store, as all SDKs do.

codec = Codec(
    offload=Offload(FolderStore("/mnt/objects")),
    encrypt=Encrypt(FolderKeys("/mnt/keys"), variables=["iban"], subject="customerId"),
)
client = Client(codec=codec)
"""

from millrace.codec._codec import Codec
from millrace.codec._errors import CodecError, CodecFailure
from millrace.codec._folders import FolderKeys, FolderStore
from millrace.codec._options import Encrypt, KeyStore, ObjectStore, Offload, SubjectKey
from millrace.codec._s3 import S3Store
from millrace.codec._stored import load, load_sync

__all__ = [
    "Codec",
    "CodecError",
    "CodecFailure",
    "Encrypt",
    "FolderKeys",
    "FolderStore",
    "KeyStore",
    "ObjectStore",
    "Offload",
    "S3Store",
    "SubjectKey",
    "load",
    "load_sync",
]
