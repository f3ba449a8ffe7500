"""Reads from the signature of a handler whether it wants the job, a model of its input, or both."""

import inspect
from annotationlib import Format
from dataclasses import dataclass
from typing import TYPE_CHECKING, Annotated, Any, ForwardRef, get_args, get_origin

from millrace._models import MisfitError, model_classes, to_model, variables_of
from millrace._standard_form import is_of_old_run
from millrace._standard_input import from_standard_form
from millrace._worker.stores import before_handler
from millrace.errors import NonRetryableError, _unfit
from millrace.job import Job

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable


@dataclass(frozen=True)
class Parameters:
    """The parameters of a handler that have no default."""

    models: tuple[type | None, ...] = (None,)
    """None stands for the job."""
    doubt: str | None = None
    """Why the handler may not get what its author has meant."""

    @property
    def variables(self) -> set[str]:
        """The names that the models read."""
        return {name for kind in self.models if kind for name in variables_of(kind)}

    def arguments(self, job: Job[Any]) -> list[object]:
        """Raise NonRetryableError, since another attempt would have the same input."""

        def model_of(kind: type) -> object:
            keeps_text = is_of_old_run(job._wire)
            return to_model(kind, from_standard_form(kind, job.variables, keeps_text=keeps_text))

        try:
            return [job if kind is None else model_of(kind) for kind in self.models]
        except MisfitError as error:
            reason = f"Expected variables that fit the handler of {job.type!r}, but {error}"
            raise _unfit(NonRetryableError(reason)) from None


def parameters_of(handler: Callable[..., Any]) -> Parameters:
    """Return what to call a handler with. In doubt, that is the job alone."""
    try:
        required = _required(handler, follow_wrapped=True)
        # A decorator that names a parameter takes the job, and may make the model by itself.
        inner = inspect.unwrap(handler, stop=lambda one: bool(_required(one, follow_wrapped=False)))
    except TypeError, ValueError:  # Some built-in functions have no signature.
        return Parameters()
    if hasattr(inner, "__wrapped__"):
        return Parameters()
    kinds = [_evaluated(one.annotation, inner) for one in required]
    models = tuple(kind if _is_input(kind) else None for kind in kinds)
    # Any decorator may fill the parameters behind the job, as for dependency injection.
    if inner is not handler and not any(models[:1]):
        required, kinds = required[:1], kinds[:1]
    elif any(models) and models.count(None) <= 1:
        return Parameters(models)
    return Parameters(doubt=next(filter(None, map(_doubt, required, kinds, strict=False)), None))


async def load_stored(job: Job[Any], names: Iterable[str]) -> None:
    """Load those of these variables that the payload codec has offloaded to an object store."""
    from millrace.codec import load  # noqa: PLC0415 - only a worker with a codec gets here

    wanted = {name: job.variables[name] for name in names if name in job.variables}
    async with before_handler(job._lease):  # type: ignore[arg-type]
        job.variables = {**job.variables, **await load(wanted)}


def _required(function: Callable[..., Any], *, follow_wrapped: bool) -> list[inspect.Parameter]:
    # By default, a name that is imported only for type checkers raises NameError.
    signature = inspect.signature(
        function, follow_wrapped=follow_wrapped, annotation_format=Format.FORWARDREF
    )
    found = signature.parameters.values()
    return [one for one in found if one.kind < one.VAR_POSITIONAL and one.default is one.empty]


def _is_input(kind: Any) -> bool:
    classes = model_classes(kind)
    return bool(classes) and not any(issubclass(one, Job) for one in classes)


def _evaluated(annotation: Any, handler: Any) -> Any:
    """Evaluate one annotation. `get_type_hints` fails for all if one is only for type checkers."""
    annotation = annotation.__forward_arg__ if isinstance(annotation, ForwardRef) else annotation
    if isinstance(annotation, str):
        function = getattr(handler, "func", handler)
        function = function if inspect.isroutine(function) else type(function).__call__
        try:
            annotation = eval(annotation, scope := getattr(function, "__globals__", {}))
            if isinstance(annotation, str):  # It has quotes, and the module defers annotations.
                annotation = eval(annotation, scope)
        except Exception:
            return annotation
    return get_args(annotation)[0] if get_origin(annotation) is Annotated else annotation


def _doubt(parameter: inspect.Parameter, kind: object) -> str | None:
    if get_origin(kind) is Job and _is_input(model := get_args(kind)[0]):
        name = " | ".join(one.__name__ for one in model_classes(model))
        return f"job.variables is a dict. For a model, add a parameter of the type {name}"
    if isinstance(kind, type) and kind in {int, float, bool, str}:
        return f"{parameter.name} is no {kind.__name__}. Read job.variables, or take a model"
    if isinstance(kind, str) and "job" not in f"{parameter.name} {kind}".lower():
        return f"its module has no {kind} at run time. Define or import that at the top"
    return None
