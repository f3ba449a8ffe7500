"""`manage.py millrace_worker`: runs the project's tasks, job handlers and outbox relay."""

import logging
from typing import Any
lazy from argparse import ArgumentParser

from asgiref.local import Local
from django.conf import settings
from django.core.cache import caches
from django.core.management import BaseCommand, CommandError
from django.db import connections
from django.utils.module_loading import autodiscover_modules, import_string

from millrace._command import LOG_FORMAT, add_options, run_worker
from millrace.django import worker
from millrace.django._settings import outbox_alias
lazy from millrace.worker import Worker

__all__: list[str] = []


class Command(BaseCommand):
    """Django finds this by the name of its module."""

    help = "Runs tasks, job handlers and the outbox's relay until SIGTERM or Ctrl-C, and drains."

    def add_arguments(self, parser: ArgumentParser) -> None:
        """Add the flags of `python -m millrace worker`, and the choice of queues."""
        add_options(parser)
        parser.add_argument(
            "--queue",
            action="append",
            help="run only the tasks of this queue, and no other jobs. It can be repeated",
        )

    def handle(self, *_: object, **options: Any) -> None:
        """Run the worker."""
        run_worker(lambda: _load(options["queue"], options["verbosity"]), options)


def _load(chosen: list[str] | None, verbosity: int) -> Worker:
    autodiscover_modules("tasks")
    if chosen:
        worker._tasks.clear()
    served: set[str] = set()
    for backend in _backends():
        # An empty list of queues allows every name.
        if not backend.queues and not chosen:
            raise CommandError(f"Expected --queue, since TASKS[{backend.alias!r}] lists no QUEUES")
        queues = {one for one in chosen or backend.queues if one in (backend.queues or [one])}
        backend._serve(worker, sorted(queues))
        served |= queues
    if unknown := set(chosen or ()) - served:
        raise CommandError(
            f"Expected queues that TASKS lists, but got {', '.join(sorted(unknown))}"
        )
    if not worker.job_types and outbox_alias() is None:
        raise CommandError(
            "Expected work, but there is none. Name MillraceBackend in TASKS, register a handler "
            "in the module `tasks` of an app, or set MILLRACE['OUTBOX']"
        )
    log = logging.getLogger("millrace")
    if not log.hasHandlers():
        handler = logging.StreamHandler()
        handler.setFormatter(logging.Formatter(LOG_FORMAT))
        log.addHandler(handler)
        log.setLevel({0: logging.WARNING, 1: logging.INFO}.get(verbosity, logging.DEBUG))
    connections.close_all()  # Checks and imports may have connected, and no job has this thread.
    # Jobs would inherit the clients that the checks have made, and not all are safe for threads.
    caches.close_all()
    vars(caches)["_connections"] = Local()
    return worker


def _backends() -> list[Any]:
    """Return ours among the backends. A project without any need not have a Tasks API."""
    kinds = {
        alias: import_string(params["BACKEND"])
        for alias, params in getattr(settings, "TASKS", {}).items()
    }
    ours = {alias: kind for alias, kind in kinds.items() if hasattr(kind, "_serve")}
    return [kind(alias, settings.TASKS[alias]) for alias, kind in ours.items()]
