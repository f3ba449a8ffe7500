"""One job, as a task of each queue."""

import os

_done = os.open(os.environ["DONE_FILE"], os.O_WRONLY | os.O_APPEND)


def _read_order(order_id: int) -> None:
    # Celery imports this module before Django has its apps.
    from shop.models import Order

    # The benchmark counts these bytes.
    os.write(_done, b"." if Order.objects.get(pk=order_id).total == order_id else b"!")


if os.environ["QUEUE"] == "celery":
    from celery import Celery

    app = Celery("shop")
    app.config_from_object("django.conf:settings", namespace="CELERY")

    @app.task
    def read_order(order_id: int) -> None:
        _read_order(order_id)

    enqueue = read_order.delay
else:
    from django_tasks import task

    @task
    def read_order(order_id: int) -> None:
        _read_order(order_id)

    enqueue = read_order.enqueue
