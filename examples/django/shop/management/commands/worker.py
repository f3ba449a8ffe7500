"""`python manage.py worker` runs the jobs until SIGTERM, and then drains."""

import os

import httpx
from django.conf import settings
from django.core.management import BaseCommand
from millrace import Job, Worker

worker = Worker(drain_timeout=20)


@worker.task("send-mail")
def send_mail(job: Job) -> dict:
    response = httpx.post(settings.MAIL_URL, json={"to": job.variables["to"]}, timeout=60)
    return response.raise_for_status().json()


class Command(BaseCommand):
    def handle(self, **_: object) -> None:
        worker.run(health_address=os.environ.get("HEALTH_ADDRESS", "127.0.0.1:8001"))
