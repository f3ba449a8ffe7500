"""An object store in Amazon S3 or a compatible service, for the codec's large values."""

import contextlib
from typing import Any

from millrace.codec._envelope import checked_object_id, mark_name


class S3Store:
    """Keeps objects in a bucket, as `S3Store(boto3.client("s3"), "acme", prefix="claims/")`.

    Time limits and retries are those of the client. Without the permission `s3:ListBucket`, S3
    reports a missing object as a denied access.
    """

    def __init__(self, client: Any, bucket: str, *, prefix: str = "") -> None:
        if not bucket:
            raise ValueError("Expected the name of a bucket, but got none")
        self._client, self._bucket, self._prefix = client, bucket, prefix

    def put(self, object_id: str, content: bytes) -> None:
        """Upload an object."""
        self._client.put_object(**self._place(object_id), Body=content)

    def get(self, object_id: str) -> bytes | None:
        """Download an object. Return None if there is none."""
        try:
            answer = self._client.get_object(**self._place(object_id))
        except self._client.exceptions.NoSuchKey:
            return None
        with contextlib.closing(answer["Body"]) as body:
            return bytes(body.read())

    def mark_cluster(self, identity: str) -> None:
        """Record that a cluster uses this store, so that no other one deletes its objects."""
        key = self._prefix + mark_name(identity)
        self._client.put_object(Bucket=self._bucket, Key=key, Body=b"")

    def _place(self, object_id: str) -> dict[str, str]:
        return {"Bucket": self._bucket, "Key": self._prefix + checked_object_id(object_id)}
