"""The project of test_django.py. `DATABASE_HOST` is the folder of PostgreSQL's socket."""

import os

SECRET_KEY = "test"
USE_TZ = True
INSTALLED_APPS = ["millrace.django", "shop", "django.contrib.contenttypes"]
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "NAME": "postgres",
        "USER": "test",
        "HOST": os.environ["DATABASE_HOST"],
        "CONN_MAX_AGE": 600,
        "CONN_HEALTH_CHECKS": True,
    }
}
DATABASES["other"] = {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}
BACKEND = "millrace.django.backend.MillraceBackend"
TASKS = {
    "default": {"BACKEND": BACKEND, "QUEUES": ["default", "mail"]},
    "patient": {"BACKEND": BACKEND, "OPTIONS": {"attempts": 3, "backoff": (0.01, 0.01)}},
}
MILLRACE = {"WORKER": {"max_jobs": 4}, "OUTBOX": "default"}
