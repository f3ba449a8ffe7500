from millrace._contract.millrace.v1 import searches_pb2 as _searches_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class ProcessInstanceCounts(_message.Message):
    __slots__ = ("process_definition_id", "process_definition_key", "process_definition_version", "active", "with_incident", "suspended", "tenant_id")
    PROCESS_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_VERSION_FIELD_NUMBER: _ClassVar[int]
    ACTIVE_FIELD_NUMBER: _ClassVar[int]
    WITH_INCIDENT_FIELD_NUMBER: _ClassVar[int]
    SUSPENDED_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    process_definition_id: str
    process_definition_key: int
    process_definition_version: int
    active: int
    with_incident: int
    suspended: int
    tenant_id: str
    def __init__(self, process_definition_id: _Optional[str] = ..., process_definition_key: _Optional[int] = ..., process_definition_version: _Optional[int] = ..., active: _Optional[int] = ..., with_incident: _Optional[int] = ..., suspended: _Optional[int] = ..., tenant_id: _Optional[str] = ...) -> None: ...

class CountProcessInstancesRequest(_message.Message):
    __slots__ = ("process_definition_id", "tenant_id", "page_size", "page_token")
    PROCESS_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    process_definition_id: str
    tenant_id: str
    page_size: int
    page_token: str
    def __init__(self, process_definition_id: _Optional[str] = ..., tenant_id: _Optional[str] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class CountProcessInstancesResponse(_message.Message):
    __slots__ = ("items", "next_page_token")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[ProcessInstanceCounts]
    next_page_token: str
    def __init__(self, items: _Optional[_Iterable[_Union[ProcessInstanceCounts, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class ElementCounts(_message.Message):
    __slots__ = ("element_id", "active", "completed", "canceled", "incidents", "total_duration_ms")
    ELEMENT_ID_FIELD_NUMBER: _ClassVar[int]
    ACTIVE_FIELD_NUMBER: _ClassVar[int]
    COMPLETED_FIELD_NUMBER: _ClassVar[int]
    CANCELED_FIELD_NUMBER: _ClassVar[int]
    INCIDENTS_FIELD_NUMBER: _ClassVar[int]
    TOTAL_DURATION_MS_FIELD_NUMBER: _ClassVar[int]
    element_id: str
    active: int
    completed: int
    canceled: int
    incidents: int
    total_duration_ms: int
    def __init__(self, element_id: _Optional[str] = ..., active: _Optional[int] = ..., completed: _Optional[int] = ..., canceled: _Optional[int] = ..., incidents: _Optional[int] = ..., total_duration_ms: _Optional[int] = ...) -> None: ...

class CountElementInstancesRequest(_message.Message):
    __slots__ = ("process_definition_key", "process_instance_key", "filter", "page_size", "page_token")
    PROCESS_DEFINITION_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    process_definition_key: int
    process_instance_key: int
    filter: _searches_pb2.ProcessInstanceFilter
    page_size: int
    page_token: str
    def __init__(self, process_definition_key: _Optional[int] = ..., process_instance_key: _Optional[int] = ..., filter: _Optional[_Union[_searches_pb2.ProcessInstanceFilter, _Mapping]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class CountElementInstancesResponse(_message.Message):
    __slots__ = ("items", "next_page_token")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[ElementCounts]
    next_page_token: str
    def __init__(self, items: _Optional[_Iterable[_Union[ElementCounts, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class IncidentCounts(_message.Message):
    __slots__ = ("process_definition_id", "process_definition_key", "element_id", "error_type", "error_message", "error_hash_code", "incidents", "process_instances", "first_creation_time_ms", "last_creation_time_ms")
    PROCESS_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_KEY_FIELD_NUMBER: _ClassVar[int]
    ELEMENT_ID_FIELD_NUMBER: _ClassVar[int]
    ERROR_TYPE_FIELD_NUMBER: _ClassVar[int]
    ERROR_MESSAGE_FIELD_NUMBER: _ClassVar[int]
    ERROR_HASH_CODE_FIELD_NUMBER: _ClassVar[int]
    INCIDENTS_FIELD_NUMBER: _ClassVar[int]
    PROCESS_INSTANCES_FIELD_NUMBER: _ClassVar[int]
    FIRST_CREATION_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    LAST_CREATION_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    process_definition_id: str
    process_definition_key: int
    element_id: str
    error_type: str
    error_message: str
    error_hash_code: int
    incidents: int
    process_instances: int
    first_creation_time_ms: int
    last_creation_time_ms: int
    def __init__(self, process_definition_id: _Optional[str] = ..., process_definition_key: _Optional[int] = ..., element_id: _Optional[str] = ..., error_type: _Optional[str] = ..., error_message: _Optional[str] = ..., error_hash_code: _Optional[int] = ..., incidents: _Optional[int] = ..., process_instances: _Optional[int] = ..., first_creation_time_ms: _Optional[int] = ..., last_creation_time_ms: _Optional[int] = ...) -> None: ...

class CountIncidentsRequest(_message.Message):
    __slots__ = ("filter", "page_size", "page_token")
    FILTER_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    filter: _searches_pb2.IncidentFilter
    page_size: int
    page_token: str
    def __init__(self, filter: _Optional[_Union[_searches_pb2.IncidentFilter, _Mapping]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class CountIncidentsResponse(_message.Message):
    __slots__ = ("items", "next_page_token")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[IncidentCounts]
    next_page_token: str
    def __init__(self, items: _Optional[_Iterable[_Union[IncidentCounts, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class MessageSubscriptionCounts(_message.Message):
    __slots__ = ("process_definition_id", "process_definition_key", "subscriptions", "process_instances", "tenant_id")
    PROCESS_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_KEY_FIELD_NUMBER: _ClassVar[int]
    SUBSCRIPTIONS_FIELD_NUMBER: _ClassVar[int]
    PROCESS_INSTANCES_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    process_definition_id: str
    process_definition_key: int
    subscriptions: int
    process_instances: int
    tenant_id: str
    def __init__(self, process_definition_id: _Optional[str] = ..., process_definition_key: _Optional[int] = ..., subscriptions: _Optional[int] = ..., process_instances: _Optional[int] = ..., tenant_id: _Optional[str] = ...) -> None: ...

class CountMessageSubscriptionsRequest(_message.Message):
    __slots__ = ("filter", "page_size", "page_token")
    FILTER_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    filter: _searches_pb2.MessageSubscriptionFilter
    page_size: int
    page_token: str
    def __init__(self, filter: _Optional[_Union[_searches_pb2.MessageSubscriptionFilter, _Mapping]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class CountMessageSubscriptionsResponse(_message.Message):
    __slots__ = ("items", "next_page_token")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[MessageSubscriptionCounts]
    next_page_token: str
    def __init__(self, items: _Optional[_Iterable[_Union[MessageSubscriptionCounts, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class OpenJobCounts(_message.Message):
    __slots__ = ("type", "process_definition_id", "waiting", "running", "sleeping", "backing_off", "suspended", "stopped", "waiting_since_ms", "tenant_id")
    TYPE_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    WAITING_FIELD_NUMBER: _ClassVar[int]
    RUNNING_FIELD_NUMBER: _ClassVar[int]
    SLEEPING_FIELD_NUMBER: _ClassVar[int]
    BACKING_OFF_FIELD_NUMBER: _ClassVar[int]
    SUSPENDED_FIELD_NUMBER: _ClassVar[int]
    STOPPED_FIELD_NUMBER: _ClassVar[int]
    WAITING_SINCE_MS_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    type: str
    process_definition_id: str
    waiting: int
    running: int
    sleeping: int
    backing_off: int
    suspended: int
    stopped: int
    waiting_since_ms: int
    tenant_id: str
    def __init__(self, type: _Optional[str] = ..., process_definition_id: _Optional[str] = ..., waiting: _Optional[int] = ..., running: _Optional[int] = ..., sleeping: _Optional[int] = ..., backing_off: _Optional[int] = ..., suspended: _Optional[int] = ..., stopped: _Optional[int] = ..., waiting_since_ms: _Optional[int] = ..., tenant_id: _Optional[str] = ...) -> None: ...

class CountOpenJobsRequest(_message.Message):
    __slots__ = ("type", "tenant_id", "page_size", "page_token")
    TYPE_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    type: str
    tenant_id: str
    page_size: int
    page_token: str
    def __init__(self, type: _Optional[str] = ..., tenant_id: _Optional[str] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class CountOpenJobsResponse(_message.Message):
    __slots__ = ("items", "next_page_token")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[OpenJobCounts]
    next_page_token: str
    def __init__(self, items: _Optional[_Iterable[_Union[OpenJobCounts, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class JobEventCounts(_message.Message):
    __slots__ = ("type", "worker", "error_code", "error_message", "start_time_ms", "created", "completed", "failed")
    TYPE_FIELD_NUMBER: _ClassVar[int]
    WORKER_FIELD_NUMBER: _ClassVar[int]
    ERROR_CODE_FIELD_NUMBER: _ClassVar[int]
    ERROR_MESSAGE_FIELD_NUMBER: _ClassVar[int]
    START_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    CREATED_FIELD_NUMBER: _ClassVar[int]
    COMPLETED_FIELD_NUMBER: _ClassVar[int]
    FAILED_FIELD_NUMBER: _ClassVar[int]
    type: str
    worker: str
    error_code: str
    error_message: str
    start_time_ms: int
    created: int
    completed: int
    failed: int
    def __init__(self, type: _Optional[str] = ..., worker: _Optional[str] = ..., error_code: _Optional[str] = ..., error_message: _Optional[str] = ..., start_time_ms: _Optional[int] = ..., created: _Optional[int] = ..., completed: _Optional[int] = ..., failed: _Optional[int] = ...) -> None: ...

class CountJobEventsRequest(_message.Message):
    __slots__ = ("start_time_ms", "end_time_ms", "type", "by_type", "by_worker", "by_error", "resolution_ms", "page_size", "page_token")
    START_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    END_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    TYPE_FIELD_NUMBER: _ClassVar[int]
    BY_TYPE_FIELD_NUMBER: _ClassVar[int]
    BY_WORKER_FIELD_NUMBER: _ClassVar[int]
    BY_ERROR_FIELD_NUMBER: _ClassVar[int]
    RESOLUTION_MS_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    start_time_ms: int
    end_time_ms: int
    type: str
    by_type: bool
    by_worker: bool
    by_error: bool
    resolution_ms: int
    page_size: int
    page_token: str
    def __init__(self, start_time_ms: _Optional[int] = ..., end_time_ms: _Optional[int] = ..., type: _Optional[str] = ..., by_type: bool = ..., by_worker: bool = ..., by_error: bool = ..., resolution_ms: _Optional[int] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class CountJobEventsResponse(_message.Message):
    __slots__ = ("items", "next_page_token")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[JobEventCounts]
    next_page_token: str
    def __init__(self, items: _Optional[_Iterable[_Union[JobEventCounts, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class DurationQuantiles(_message.Message):
    __slots__ = ("median_ms", "high_ms")
    MEDIAN_MS_FIELD_NUMBER: _ClassVar[int]
    HIGH_MS_FIELD_NUMBER: _ClassVar[int]
    median_ms: int
    high_ms: int
    def __init__(self, median_ms: _Optional[int] = ..., high_ms: _Optional[int] = ...) -> None: ...

class IntervalCounts(_message.Message):
    __slots__ = ("start_time_ms", "started_instances", "completed_instances", "canceled_instances", "open_instances", "incidents", "created_jobs", "completed_jobs", "failed_jobs", "open_jobs", "instance_duration", "job_waiting", "job_running", "is_incomplete")
    START_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    STARTED_INSTANCES_FIELD_NUMBER: _ClassVar[int]
    COMPLETED_INSTANCES_FIELD_NUMBER: _ClassVar[int]
    CANCELED_INSTANCES_FIELD_NUMBER: _ClassVar[int]
    OPEN_INSTANCES_FIELD_NUMBER: _ClassVar[int]
    INCIDENTS_FIELD_NUMBER: _ClassVar[int]
    CREATED_JOBS_FIELD_NUMBER: _ClassVar[int]
    COMPLETED_JOBS_FIELD_NUMBER: _ClassVar[int]
    FAILED_JOBS_FIELD_NUMBER: _ClassVar[int]
    OPEN_JOBS_FIELD_NUMBER: _ClassVar[int]
    INSTANCE_DURATION_FIELD_NUMBER: _ClassVar[int]
    JOB_WAITING_FIELD_NUMBER: _ClassVar[int]
    JOB_RUNNING_FIELD_NUMBER: _ClassVar[int]
    IS_INCOMPLETE_FIELD_NUMBER: _ClassVar[int]
    start_time_ms: int
    started_instances: int
    completed_instances: int
    canceled_instances: int
    open_instances: int
    incidents: int
    created_jobs: int
    completed_jobs: int
    failed_jobs: int
    open_jobs: int
    instance_duration: DurationQuantiles
    job_waiting: DurationQuantiles
    job_running: DurationQuantiles
    is_incomplete: bool
    def __init__(self, start_time_ms: _Optional[int] = ..., started_instances: _Optional[int] = ..., completed_instances: _Optional[int] = ..., canceled_instances: _Optional[int] = ..., open_instances: _Optional[int] = ..., incidents: _Optional[int] = ..., created_jobs: _Optional[int] = ..., completed_jobs: _Optional[int] = ..., failed_jobs: _Optional[int] = ..., open_jobs: _Optional[int] = ..., instance_duration: _Optional[_Union[DurationQuantiles, _Mapping]] = ..., job_waiting: _Optional[_Union[DurationQuantiles, _Mapping]] = ..., job_running: _Optional[_Union[DurationQuantiles, _Mapping]] = ..., is_incomplete: bool = ...) -> None: ...

class CountOverTimeRequest(_message.Message):
    __slots__ = ("start_time_ms", "end_time_ms", "resolution_ms", "process_definition_id", "job_type", "tenant_id", "page_size", "page_token")
    START_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    END_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    RESOLUTION_MS_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    JOB_TYPE_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    start_time_ms: int
    end_time_ms: int
    resolution_ms: int
    process_definition_id: str
    job_type: str
    tenant_id: str
    page_size: int
    page_token: str
    def __init__(self, start_time_ms: _Optional[int] = ..., end_time_ms: _Optional[int] = ..., resolution_ms: _Optional[int] = ..., process_definition_id: _Optional[str] = ..., job_type: _Optional[str] = ..., tenant_id: _Optional[str] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class CountOverTimeResponse(_message.Message):
    __slots__ = ("items", "next_page_token")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[IntervalCounts]
    next_page_token: str
    def __init__(self, items: _Optional[_Iterable[_Union[IntervalCounts, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...
