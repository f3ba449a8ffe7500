from millrace._contract.millrace.v1 import jobs_pb2 as _jobs_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class ScheduleOverlap(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    SCHEDULE_OVERLAP_UNSPECIFIED: _ClassVar[ScheduleOverlap]
    SCHEDULE_OVERLAP_SKIP: _ClassVar[ScheduleOverlap]
    SCHEDULE_OVERLAP_ALLOW: _ClassVar[ScheduleOverlap]
    SCHEDULE_OVERLAP_QUEUE: _ClassVar[ScheduleOverlap]
    SCHEDULE_OVERLAP_REPLACE: _ClassVar[ScheduleOverlap]
    SCHEDULE_OVERLAP_AUTO: _ClassVar[ScheduleOverlap]

class ScheduleMissed(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    SCHEDULE_MISSED_UNSPECIFIED: _ClassVar[ScheduleMissed]
    SCHEDULE_MISSED_ONCE: _ClassVar[ScheduleMissed]
    SCHEDULE_MISSED_SKIP: _ClassVar[ScheduleMissed]
    SCHEDULE_MISSED_ALL: _ClassVar[ScheduleMissed]

class ScheduleRunState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    SCHEDULE_RUN_STATE_UNSPECIFIED: _ClassVar[ScheduleRunState]
    SCHEDULE_RUN_STATE_RUNNING: _ClassVar[ScheduleRunState]
    SCHEDULE_RUN_STATE_INCIDENT: _ClassVar[ScheduleRunState]
    SCHEDULE_RUN_STATE_COMPLETED: _ClassVar[ScheduleRunState]
    SCHEDULE_RUN_STATE_CANCELED: _ClassVar[ScheduleRunState]
    SCHEDULE_RUN_STATE_NOT_STARTED: _ClassVar[ScheduleRunState]
SCHEDULE_OVERLAP_UNSPECIFIED: ScheduleOverlap
SCHEDULE_OVERLAP_SKIP: ScheduleOverlap
SCHEDULE_OVERLAP_ALLOW: ScheduleOverlap
SCHEDULE_OVERLAP_QUEUE: ScheduleOverlap
SCHEDULE_OVERLAP_REPLACE: ScheduleOverlap
SCHEDULE_OVERLAP_AUTO: ScheduleOverlap
SCHEDULE_MISSED_UNSPECIFIED: ScheduleMissed
SCHEDULE_MISSED_ONCE: ScheduleMissed
SCHEDULE_MISSED_SKIP: ScheduleMissed
SCHEDULE_MISSED_ALL: ScheduleMissed
SCHEDULE_RUN_STATE_UNSPECIFIED: ScheduleRunState
SCHEDULE_RUN_STATE_RUNNING: ScheduleRunState
SCHEDULE_RUN_STATE_INCIDENT: ScheduleRunState
SCHEDULE_RUN_STATE_COMPLETED: ScheduleRunState
SCHEDULE_RUN_STATE_CANCELED: ScheduleRunState
SCHEDULE_RUN_STATE_NOT_STARTED: ScheduleRunState

class ScheduleSettings(_message.Message):
    __slots__ = ("job_type", "job_options", "process_id", "cron", "time_zone", "every_ms", "variables", "overlap", "missed", "jitter_ms", "start_at_ms", "end_at_ms", "start_is_date", "end_is_date", "pause_on_failure", "queue", "tags", "wait_when_suspended")
    JOB_TYPE_FIELD_NUMBER: _ClassVar[int]
    JOB_OPTIONS_FIELD_NUMBER: _ClassVar[int]
    PROCESS_ID_FIELD_NUMBER: _ClassVar[int]
    CRON_FIELD_NUMBER: _ClassVar[int]
    TIME_ZONE_FIELD_NUMBER: _ClassVar[int]
    EVERY_MS_FIELD_NUMBER: _ClassVar[int]
    VARIABLES_FIELD_NUMBER: _ClassVar[int]
    OVERLAP_FIELD_NUMBER: _ClassVar[int]
    MISSED_FIELD_NUMBER: _ClassVar[int]
    JITTER_MS_FIELD_NUMBER: _ClassVar[int]
    START_AT_MS_FIELD_NUMBER: _ClassVar[int]
    END_AT_MS_FIELD_NUMBER: _ClassVar[int]
    START_IS_DATE_FIELD_NUMBER: _ClassVar[int]
    END_IS_DATE_FIELD_NUMBER: _ClassVar[int]
    PAUSE_ON_FAILURE_FIELD_NUMBER: _ClassVar[int]
    QUEUE_FIELD_NUMBER: _ClassVar[int]
    TAGS_FIELD_NUMBER: _ClassVar[int]
    WAIT_WHEN_SUSPENDED_FIELD_NUMBER: _ClassVar[int]
    job_type: str
    job_options: _jobs_pb2.JobOptions
    process_id: str
    cron: str
    time_zone: str
    every_ms: int
    variables: str
    overlap: ScheduleOverlap
    missed: ScheduleMissed
    jitter_ms: int
    start_at_ms: int
    end_at_ms: int
    start_is_date: bool
    end_is_date: bool
    pause_on_failure: bool
    queue: str
    tags: ScheduleTags
    wait_when_suspended: bool
    def __init__(self, job_type: _Optional[str] = ..., job_options: _Optional[_Union[_jobs_pb2.JobOptions, _Mapping]] = ..., process_id: _Optional[str] = ..., cron: _Optional[str] = ..., time_zone: _Optional[str] = ..., every_ms: _Optional[int] = ..., variables: _Optional[str] = ..., overlap: _Optional[_Union[ScheduleOverlap, str]] = ..., missed: _Optional[_Union[ScheduleMissed, str]] = ..., jitter_ms: _Optional[int] = ..., start_at_ms: _Optional[int] = ..., end_at_ms: _Optional[int] = ..., start_is_date: bool = ..., end_is_date: bool = ..., pause_on_failure: bool = ..., queue: _Optional[str] = ..., tags: _Optional[_Union[ScheduleTags, _Mapping]] = ..., wait_when_suspended: bool = ...) -> None: ...

class ScheduleTags(_message.Message):
    __slots__ = ("values",)
    VALUES_FIELD_NUMBER: _ClassVar[int]
    values: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, values: _Optional[_Iterable[str]] = ...) -> None: ...

class Schedule(_message.Message):
    __slots__ = ("id", "tenant_id", "settings", "is_paused", "next_run_at_ms", "last_run", "waiting", "skipped", "paused_by_run_key")
    ID_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    SETTINGS_FIELD_NUMBER: _ClassVar[int]
    IS_PAUSED_FIELD_NUMBER: _ClassVar[int]
    NEXT_RUN_AT_MS_FIELD_NUMBER: _ClassVar[int]
    LAST_RUN_FIELD_NUMBER: _ClassVar[int]
    WAITING_FIELD_NUMBER: _ClassVar[int]
    SKIPPED_FIELD_NUMBER: _ClassVar[int]
    PAUSED_BY_RUN_KEY_FIELD_NUMBER: _ClassVar[int]
    id: str
    tenant_id: str
    settings: ScheduleSettings
    is_paused: bool
    next_run_at_ms: int
    last_run: ScheduleRun
    waiting: int
    skipped: int
    paused_by_run_key: int
    def __init__(self, id: _Optional[str] = ..., tenant_id: _Optional[str] = ..., settings: _Optional[_Union[ScheduleSettings, _Mapping]] = ..., is_paused: bool = ..., next_run_at_ms: _Optional[int] = ..., last_run: _Optional[_Union[ScheduleRun, _Mapping]] = ..., waiting: _Optional[int] = ..., skipped: _Optional[int] = ..., paused_by_run_key: _Optional[int] = ...) -> None: ...

class ScheduleRun(_message.Message):
    __slots__ = ("scheduled_at_ms", "process_instance_key", "state", "error", "failed_attempts", "ended_as_failed")
    SCHEDULED_AT_MS_FIELD_NUMBER: _ClassVar[int]
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    FAILED_ATTEMPTS_FIELD_NUMBER: _ClassVar[int]
    ENDED_AS_FAILED_FIELD_NUMBER: _ClassVar[int]
    scheduled_at_ms: int
    process_instance_key: int
    state: ScheduleRunState
    error: str
    failed_attempts: int
    ended_as_failed: bool
    def __init__(self, scheduled_at_ms: _Optional[int] = ..., process_instance_key: _Optional[int] = ..., state: _Optional[_Union[ScheduleRunState, str]] = ..., error: _Optional[str] = ..., failed_attempts: _Optional[int] = ..., ended_as_failed: bool = ...) -> None: ...

class StartTimer(_message.Message):
    __slots__ = ("process_id", "tenant_id", "element_id", "timer", "next_run_at_ms")
    PROCESS_ID_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    ELEMENT_ID_FIELD_NUMBER: _ClassVar[int]
    TIMER_FIELD_NUMBER: _ClassVar[int]
    NEXT_RUN_AT_MS_FIELD_NUMBER: _ClassVar[int]
    process_id: str
    tenant_id: str
    element_id: str
    timer: str
    next_run_at_ms: int
    def __init__(self, process_id: _Optional[str] = ..., tenant_id: _Optional[str] = ..., element_id: _Optional[str] = ..., timer: _Optional[str] = ..., next_run_at_ms: _Optional[int] = ...) -> None: ...

class SetScheduleRequest(_message.Message):
    __slots__ = ("id", "tenant_id", "settings")
    ID_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    SETTINGS_FIELD_NUMBER: _ClassVar[int]
    id: str
    tenant_id: str
    settings: ScheduleSettings
    def __init__(self, id: _Optional[str] = ..., tenant_id: _Optional[str] = ..., settings: _Optional[_Union[ScheduleSettings, _Mapping]] = ...) -> None: ...

class SetScheduleResponse(_message.Message):
    __slots__ = ("schedule", "changed", "next_runs_at_ms", "warnings")
    SCHEDULE_FIELD_NUMBER: _ClassVar[int]
    CHANGED_FIELD_NUMBER: _ClassVar[int]
    NEXT_RUNS_AT_MS_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    schedule: Schedule
    changed: bool
    next_runs_at_ms: _containers.RepeatedScalarFieldContainer[int]
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, schedule: _Optional[_Union[Schedule, _Mapping]] = ..., changed: bool = ..., next_runs_at_ms: _Optional[_Iterable[int]] = ..., warnings: _Optional[_Iterable[str]] = ...) -> None: ...

class GetScheduleRequest(_message.Message):
    __slots__ = ("id", "tenant_id")
    ID_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    id: str
    tenant_id: str
    def __init__(self, id: _Optional[str] = ..., tenant_id: _Optional[str] = ...) -> None: ...

class GetScheduleResponse(_message.Message):
    __slots__ = ("schedule",)
    SCHEDULE_FIELD_NUMBER: _ClassVar[int]
    schedule: Schedule
    def __init__(self, schedule: _Optional[_Union[Schedule, _Mapping]] = ...) -> None: ...

class ListSchedulesRequest(_message.Message):
    __slots__ = ("tenant_id", "only_failing", "page_size", "page_token")
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    ONLY_FAILING_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    tenant_id: str
    only_failing: bool
    page_size: int
    page_token: str
    def __init__(self, tenant_id: _Optional[str] = ..., only_failing: bool = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class ListSchedulesResponse(_message.Message):
    __slots__ = ("schedules", "next_page_token", "start_timers", "gaps", "page_size")
    SCHEDULES_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    START_TIMERS_FIELD_NUMBER: _ClassVar[int]
    GAPS_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    schedules: _containers.RepeatedCompositeFieldContainer[Schedule]
    next_page_token: str
    start_timers: _containers.RepeatedCompositeFieldContainer[StartTimer]
    gaps: _containers.RepeatedScalarFieldContainer[str]
    page_size: int
    def __init__(self, schedules: _Optional[_Iterable[_Union[Schedule, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., start_timers: _Optional[_Iterable[_Union[StartTimer, _Mapping]]] = ..., gaps: _Optional[_Iterable[str]] = ..., page_size: _Optional[int] = ...) -> None: ...

class PauseScheduleRequest(_message.Message):
    __slots__ = ("id", "tenant_id")
    ID_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    id: str
    tenant_id: str
    def __init__(self, id: _Optional[str] = ..., tenant_id: _Optional[str] = ...) -> None: ...

class PauseScheduleResponse(_message.Message):
    __slots__ = ("schedule", "changed")
    SCHEDULE_FIELD_NUMBER: _ClassVar[int]
    CHANGED_FIELD_NUMBER: _ClassVar[int]
    schedule: Schedule
    changed: bool
    def __init__(self, schedule: _Optional[_Union[Schedule, _Mapping]] = ..., changed: bool = ...) -> None: ...

class ResumeScheduleRequest(_message.Message):
    __slots__ = ("id", "tenant_id")
    ID_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    id: str
    tenant_id: str
    def __init__(self, id: _Optional[str] = ..., tenant_id: _Optional[str] = ...) -> None: ...

class ResumeScheduleResponse(_message.Message):
    __slots__ = ("schedule", "changed")
    SCHEDULE_FIELD_NUMBER: _ClassVar[int]
    CHANGED_FIELD_NUMBER: _ClassVar[int]
    schedule: Schedule
    changed: bool
    def __init__(self, schedule: _Optional[_Union[Schedule, _Mapping]] = ..., changed: bool = ...) -> None: ...

class RunScheduleRequest(_message.Message):
    __slots__ = ("id", "tenant_id", "request_id")
    ID_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    id: str
    tenant_id: str
    request_id: str
    def __init__(self, id: _Optional[str] = ..., tenant_id: _Optional[str] = ..., request_id: _Optional[str] = ...) -> None: ...

class RunScheduleResponse(_message.Message):
    __slots__ = ("scheduled_at_ms", "process_instance_key")
    SCHEDULED_AT_MS_FIELD_NUMBER: _ClassVar[int]
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    scheduled_at_ms: int
    process_instance_key: int
    def __init__(self, scheduled_at_ms: _Optional[int] = ..., process_instance_key: _Optional[int] = ...) -> None: ...

class BackfillScheduleRequest(_message.Message):
    __slots__ = ("id", "tenant_id", "from_ms", "to_ms", "from_is_date", "to_is_date")
    ID_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    FROM_MS_FIELD_NUMBER: _ClassVar[int]
    TO_MS_FIELD_NUMBER: _ClassVar[int]
    FROM_IS_DATE_FIELD_NUMBER: _ClassVar[int]
    TO_IS_DATE_FIELD_NUMBER: _ClassVar[int]
    id: str
    tenant_id: str
    from_ms: int
    to_ms: int
    from_is_date: bool
    to_is_date: bool
    def __init__(self, id: _Optional[str] = ..., tenant_id: _Optional[str] = ..., from_ms: _Optional[int] = ..., to_ms: _Optional[int] = ..., from_is_date: bool = ..., to_is_date: bool = ...) -> None: ...

class BackfillScheduleResponse(_message.Message):
    __slots__ = ("added", "repeated")
    ADDED_FIELD_NUMBER: _ClassVar[int]
    REPEATED_FIELD_NUMBER: _ClassVar[int]
    added: int
    repeated: int
    def __init__(self, added: _Optional[int] = ..., repeated: _Optional[int] = ...) -> None: ...

class RemoveScheduleRequest(_message.Message):
    __slots__ = ("id", "tenant_id")
    ID_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    id: str
    tenant_id: str
    def __init__(self, id: _Optional[str] = ..., tenant_id: _Optional[str] = ...) -> None: ...

class RemoveScheduleResponse(_message.Message):
    __slots__ = ("removed",)
    REMOVED_FIELD_NUMBER: _ClassVar[int]
    removed: bool
    def __init__(self, removed: bool = ...) -> None: ...
