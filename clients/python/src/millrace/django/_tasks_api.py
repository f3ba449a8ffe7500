"""The Tasks API of this project: Django's own, or its backport `django-tasks`.

The backend tells the `@task` decorators of both which class to use, so a project can mix them.
"""

from importlib import import_module
from importlib.util import find_spec
from typing import Any

from django.conf import settings
from django.core.exceptions import ImproperlyConfigured

_is_backport = find_spec("django.tasks") is None or any(
    app.partition(".")[0] == "django_tasks" for app in settings.INSTALLED_APPS
)
_PACKAGE = "django_tasks" if _is_backport else "django.tasks"

try:
    base: Any = import_module(f"{_PACKAGE}.base")
    signals: Any = import_module(f"{_PACKAGE}.signals")
    exceptions: Any = import_module(f"{_PACKAGE}.exceptions")
    BaseTaskBackend: Any = import_module(f"{_PACKAGE}.backends.base").BaseTaskBackend
    InvalidTask: Any = exceptions.InvalidTaskError if _is_backport else exceptions.InvalidTask
    Status: Any = base.TaskResultStatus
    _json = import_module("django_tasks.utils" if _is_backport else "django.utils.json")
    normalize_json: Any = _json.normalize_json
except (ImportError, AttributeError) as error:
    raise ImproperlyConfigured(
        f"Expected the Tasks API of Django 6 or of django-tasks 0.12, but: {error}. Install either"
    ) from error
