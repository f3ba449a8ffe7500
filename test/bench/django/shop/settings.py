"""Default settings, but for the addresses and Celery's late acknowledgement."""

import os
from urllib.parse import urlsplit

_database = urlsplit(os.environ["DATABASE_URL"])

SECRET_KEY = "benchmark"
ALLOWED_HOSTS = ["127.0.0.1"]
ROOT_URLCONF = "shop.urls"
INSTALLED_APPS = ["shop"]
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "HOST": _database.hostname,
        "PORT": _database.port,
        "USER": _database.username,
        "NAME": _database.path[1:],
        "CONN_MAX_AGE": int(os.environ.get("CONN_MAX_AGE", "0")),
    }
}

if os.environ["QUEUE"] == "celery":
    CELERY_BROKER_URL = f"redis://{os.environ['QUEUE_ADDRESS']}"
    CELERY_TASK_ACKS_LATE = True
else:
    INSTALLED_APPS += ["millrace.django"]
    TASKS = {"default": {"BACKEND": "millrace.django.backend.MillraceBackend"}}
    MILLRACE = {"CLIENT": {"address": f"grpc://{os.environ['QUEUE_ADDRESS']}"}}
