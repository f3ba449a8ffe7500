"""Leases are renewed for as long as the timeout allows a handler."""

from millrace.worker import Worker, _lifetime


def test_a_timeout_adds_to_the_default_lifetime_only() -> None:
    worker = Worker()
    worker.task("plain")(lambda _: None)
    worker.task("long", timeout=21_600)(lambda _: None)
    worker.task("bounded", timeout=21_600, max_lifetime=60)(lambda _: None)
    assert [_lifetime(task) for task in worker._tasks.values()] == [3_600, 25_200, 60]
