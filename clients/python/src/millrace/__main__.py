"""`python -m millrace worker MODULE` runs the worker of a module."""

import argparse
import importlib
import logging

from millrace._command import LOG_FORMAT, add_options, run_worker
from millrace.worker import Worker


def _main() -> None:
    parser = argparse.ArgumentParser(prog="python -m millrace")
    command = parser.add_subparsers(required=True, dest="command").add_parser(
        "worker", help="run a worker until SIGTERM or Ctrl-C, and then drain it"
    )
    command.add_argument(
        "target",
        metavar="MODULE[:NAME]",
        help="the module, such as shop.jobs, and the name of its Worker (default: worker)",
    )
    add_options(command)
    command.add_argument(
        "--log-level",
        choices=["debug", "info", "warning", "error"],
        default="info",
        help="applies unless the module configures logging (default: info)",
    )
    options = parser.parse_args()

    def load() -> Worker:
        worker = _worker_of(options.target, command)
        logging.basicConfig(level=options.log_level.upper(), format=LOG_FORMAT)
        return worker

    run_worker(load, vars(options))


def _worker_of(target: str, command: argparse.ArgumentParser) -> Worker:
    path, _, name = target.partition(":")
    name = name or "worker"
    if not all(part.isidentifier() for part in path.split(".")) or path.endswith(".py"):
        command.error(f"Expected the name of a module, such as shop.jobs, but got {path!r}")
    try:
        module = importlib.import_module(path)
    except ModuleNotFoundError as error:
        if not f"{path}.".startswith(f"{error.name}."):
            raise  # An import within the module has failed, and the traceback shows which.
        command.error(f"Expected a module {path}, but there is none. Run this in its project")
    worker = getattr(module, name, None)
    if not isinstance(worker, Worker):
        found = [f"{path}:{key}" for key, one in vars(module).items() if isinstance(one, Worker)]
        remedy = f"Name one of {', '.join(found)}" if found else f"Add `{name} = Worker()` to it"
        command.error(f"Expected a Worker named {name} in {path}, but there is none. {remedy}")
    if not worker.job_types:
        command.error(
            f"Expected {path}:{name} to have a task, but it has none. Import its handlers"
        )
    return worker


if __name__ == "__main__":
    _main()
