"""Suspends and resumes process instances, processes and job types."""

from __future__ import annotations

from typing import Any

from millrace._connection import Connection, Method
from millrace._contract.millrace.v1 import suspensions_pb2 as pb


class SuspensionCommands:
    """The part of `Client` for suspensions. Only Millrace has them, from feature level 2."""

    _connection: Connection

    async def suspend_instance(self, key: int, *, reason: str = "") -> None:
        """Suspend a process instance and all that it has called.

        Timers, messages, signals and the outcomes of running jobs are kept until the resume. Those
        who see the suspension see the `reason`, of at most 1,000 characters. Raises NOT_FOUND if
        the instance does not run, and FAILED_PRECONDITION if it is suspended already.
        """
        request = pb.SuspendProcessInstanceRequest(process_instance_key=key, reason=reason)
        # A repeat would be refused although the first call has succeeded.
        await self._connection.call(_method("SuspendProcessInstance"), request)

    async def resume_instance(self, key: int) -> None:
        """End the suspension of an instance. Raises FAILED_PRECONDITION without one of its own."""
        request = pb.ResumeProcessInstanceRequest(process_instance_key=key)
        await self._connection.call(_method("ResumeProcessInstance"), request)

    async def suspend_process(
        self, process_id: str, *, reason: str = "", tenant_id: str | None = None
    ) -> bool:
        """Suspend the instances of all versions of a process, also those that begin later.

        Return False if it was suspended already. Raises NOT_FOUND if it is not deployed.
        """
        return await self._change("SuspendProcess", tenant_id, process_id=process_id, reason=reason)

    async def resume_process(self, process_id: str, *, tenant_id: str | None = None) -> bool:
        """End the suspension of a process. Return False if it had none."""
        return await self._change("ResumeProcess", tenant_id, process_id=process_id)

    async def suspend_job_type(
        self, job_type: str, *, reason: str = "", tenant_id: str | None = None
    ) -> bool:
        """Stop the activation of the jobs of a type. Return False if it was suspended already."""
        return await self._change("SuspendJobType", tenant_id, job_type=job_type, reason=reason)

    async def resume_job_type(self, job_type: str, *, tenant_id: str | None = None) -> bool:
        """End the suspension of a job type. Return False if it had none."""
        return await self._change("ResumeJobType", tenant_id, job_type=job_type)

    async def _change(self, name: str, tenant_id: str | None, **fields: str) -> bool:
        method = _method(name)
        tenant = self._connection.settings.tenant_id if tenant_id is None else tenant_id
        request = method.request(tenant_id=tenant, **fields)
        return bool((await self._connection.call(method, request, is_idempotent=True)).changed)


def _method(name: str) -> Method[Any, Any]:
    request, answer = getattr(pb, f"{name}Request"), getattr(pb, f"{name}Response")
    return Method(pb, "Suspensions", name, request, answer)
