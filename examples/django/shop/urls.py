"""Views that enqueue a job and get its result."""

import json

from django.http import HttpRequest, JsonResponse
from django.urls import path
from django.views.decorators.http import require_POST
from millrace import Client

client = Client()


@require_POST
async def enqueue(request: HttpRequest) -> JsonResponse:
    run = await client.enqueue("send-mail", {"to": json.loads(request.body)["to"]})
    return JsonResponse({"key": str(run.key)}, status=201)


async def result(_: HttpRequest, key: int) -> JsonResponse:
    return JsonResponse(await client.result(key, timeout=5))


urlpatterns = [path("mails", enqueue), path("mails/<int:key>", result)]
