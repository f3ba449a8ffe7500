"""The app, whose check finds wrong settings before the first job does."""

from typing import Any

from django.apps import AppConfig
from django.core import checks
from django.core.exceptions import ImproperlyConfigured

from millrace.django._settings import new_client, new_worker, outbox_alias

__all__: list[str] = []


class MillraceConfig(AppConfig):
    """Django finds this by itself."""

    name = "millrace.django"
    label = "millrace"
    verbose_name = "Millrace"

    def ready(self) -> None:
        """Register the check."""
        checks.register(_check_settings)


def _check_settings(**_: object) -> list[Any]:
    try:
        new_client()
        new_worker()
        outbox_alias()
    except ImproperlyConfigured as error:
        return [checks.Error(str(error), id="millrace.E001")]
    return []
