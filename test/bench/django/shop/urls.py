"""A view that enqueues the job, and answers with the milliseconds that this took."""

import time

from django.http import HttpRequest, HttpResponse
from django.urls import path

from shop.tasks import enqueue


def order(request: HttpRequest, order_id: int) -> HttpResponse:
    began = time.perf_counter()
    enqueue(order_id)
    return HttpResponse(str((time.perf_counter() - began) * 1_000))


urlpatterns = [path("orders/<int:order_id>", order), path("", lambda request: HttpResponse())]
