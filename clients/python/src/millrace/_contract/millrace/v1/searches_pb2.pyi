from millrace._contract.millrace.v1 import journal_pb2 as _journal_pb2
from millrace._contract.millrace.v1 import progress_pb2 as _progress_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class InstanceState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    INSTANCE_STATE_UNSPECIFIED: _ClassVar[InstanceState]
    INSTANCE_STATE_ACTIVE: _ClassVar[InstanceState]
    INSTANCE_STATE_COMPLETED: _ClassVar[InstanceState]
    INSTANCE_STATE_TERMINATED: _ClassVar[InstanceState]
    INSTANCE_STATE_SUSPENDED: _ClassVar[InstanceState]

class IncidentState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    INCIDENT_STATE_UNSPECIFIED: _ClassVar[IncidentState]
    INCIDENT_STATE_ACTIVE: _ClassVar[IncidentState]
    INCIDENT_STATE_RESOLVED: _ClassVar[IncidentState]

class JobPhase(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    JOB_PHASE_UNSPECIFIED: _ClassVar[JobPhase]
    JOB_PHASE_WAITING: _ClassVar[JobPhase]
    JOB_PHASE_RUNNING: _ClassVar[JobPhase]
    JOB_PHASE_SLEEPING: _ClassVar[JobPhase]
    JOB_PHASE_BACKING_OFF: _ClassVar[JobPhase]
    JOB_PHASE_STOPPED: _ClassVar[JobPhase]

class JournalEntryState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    JOURNAL_ENTRY_STATE_UNSPECIFIED: _ClassVar[JournalEntryState]
    JOURNAL_ENTRY_STATE_OPEN: _ClassVar[JournalEntryState]
    JOURNAL_ENTRY_STATE_COMPLETED: _ClassVar[JournalEntryState]
    JOURNAL_ENTRY_STATE_FAILED: _ClassVar[JournalEntryState]
    JOURNAL_ENTRY_STATE_TIMED_OUT: _ClassVar[JournalEntryState]
    JOURNAL_ENTRY_STATE_WITHDRAWN: _ClassVar[JournalEntryState]

class UserTaskState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    USER_TASK_STATE_UNSPECIFIED: _ClassVar[UserTaskState]
    USER_TASK_STATE_CREATING: _ClassVar[UserTaskState]
    USER_TASK_STATE_CREATED: _ClassVar[UserTaskState]
    USER_TASK_STATE_ASSIGNING: _ClassVar[UserTaskState]
    USER_TASK_STATE_UPDATING: _ClassVar[UserTaskState]
    USER_TASK_STATE_COMPLETING: _ClassVar[UserTaskState]
    USER_TASK_STATE_COMPLETED: _ClassVar[UserTaskState]
    USER_TASK_STATE_CANCELING: _ClassVar[UserTaskState]
    USER_TASK_STATE_CANCELED: _ClassVar[UserTaskState]
    USER_TASK_STATE_FAILED: _ClassVar[UserTaskState]

class MessageState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    MESSAGE_STATE_UNSPECIFIED: _ClassVar[MessageState]
    MESSAGE_STATE_BUFFERED: _ClassVar[MessageState]
    MESSAGE_STATE_EXPIRED: _ClassVar[MessageState]

class MessageSubscriptionState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    MESSAGE_SUBSCRIPTION_STATE_UNSPECIFIED: _ClassVar[MessageSubscriptionState]
    MESSAGE_SUBSCRIPTION_STATE_CREATED: _ClassVar[MessageSubscriptionState]
    MESSAGE_SUBSCRIPTION_STATE_CORRELATED: _ClassVar[MessageSubscriptionState]
    MESSAGE_SUBSCRIPTION_STATE_DELETED: _ClassVar[MessageSubscriptionState]
    MESSAGE_SUBSCRIPTION_STATE_MIGRATED: _ClassVar[MessageSubscriptionState]

class DecisionInstanceState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    DECISION_INSTANCE_STATE_UNSPECIFIED: _ClassVar[DecisionInstanceState]
    DECISION_INSTANCE_STATE_EVALUATED: _ClassVar[DecisionInstanceState]
    DECISION_INSTANCE_STATE_FAILED: _ClassVar[DecisionInstanceState]
INSTANCE_STATE_UNSPECIFIED: InstanceState
INSTANCE_STATE_ACTIVE: InstanceState
INSTANCE_STATE_COMPLETED: InstanceState
INSTANCE_STATE_TERMINATED: InstanceState
INSTANCE_STATE_SUSPENDED: InstanceState
INCIDENT_STATE_UNSPECIFIED: IncidentState
INCIDENT_STATE_ACTIVE: IncidentState
INCIDENT_STATE_RESOLVED: IncidentState
JOB_PHASE_UNSPECIFIED: JobPhase
JOB_PHASE_WAITING: JobPhase
JOB_PHASE_RUNNING: JobPhase
JOB_PHASE_SLEEPING: JobPhase
JOB_PHASE_BACKING_OFF: JobPhase
JOB_PHASE_STOPPED: JobPhase
JOURNAL_ENTRY_STATE_UNSPECIFIED: JournalEntryState
JOURNAL_ENTRY_STATE_OPEN: JournalEntryState
JOURNAL_ENTRY_STATE_COMPLETED: JournalEntryState
JOURNAL_ENTRY_STATE_FAILED: JournalEntryState
JOURNAL_ENTRY_STATE_TIMED_OUT: JournalEntryState
JOURNAL_ENTRY_STATE_WITHDRAWN: JournalEntryState
USER_TASK_STATE_UNSPECIFIED: UserTaskState
USER_TASK_STATE_CREATING: UserTaskState
USER_TASK_STATE_CREATED: UserTaskState
USER_TASK_STATE_ASSIGNING: UserTaskState
USER_TASK_STATE_UPDATING: UserTaskState
USER_TASK_STATE_COMPLETING: UserTaskState
USER_TASK_STATE_COMPLETED: UserTaskState
USER_TASK_STATE_CANCELING: UserTaskState
USER_TASK_STATE_CANCELED: UserTaskState
USER_TASK_STATE_FAILED: UserTaskState
MESSAGE_STATE_UNSPECIFIED: MessageState
MESSAGE_STATE_BUFFERED: MessageState
MESSAGE_STATE_EXPIRED: MessageState
MESSAGE_SUBSCRIPTION_STATE_UNSPECIFIED: MessageSubscriptionState
MESSAGE_SUBSCRIPTION_STATE_CREATED: MessageSubscriptionState
MESSAGE_SUBSCRIPTION_STATE_CORRELATED: MessageSubscriptionState
MESSAGE_SUBSCRIPTION_STATE_DELETED: MessageSubscriptionState
MESSAGE_SUBSCRIPTION_STATE_MIGRATED: MessageSubscriptionState
DECISION_INSTANCE_STATE_UNSPECIFIED: DecisionInstanceState
DECISION_INSTANCE_STATE_EVALUATED: DecisionInstanceState
DECISION_INSTANCE_STATE_FAILED: DecisionInstanceState

class SortField(_message.Message):
    __slots__ = ("field", "descending")
    FIELD_FIELD_NUMBER: _ClassVar[int]
    DESCENDING_FIELD_NUMBER: _ClassVar[int]
    field: str
    descending: bool
    def __init__(self, field: _Optional[str] = ..., descending: bool = ...) -> None: ...

class ProcessInstanceInfo(_message.Message):
    __slots__ = ("process_instance_key", "process_definition_id", "process_definition_key", "process_definition_version", "state", "has_incident", "start_date_ms", "end_date_ms", "business_id", "tags", "parent_process_instance_key", "moved_to_key", "tenant_id")
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_VERSION_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    HAS_INCIDENT_FIELD_NUMBER: _ClassVar[int]
    START_DATE_MS_FIELD_NUMBER: _ClassVar[int]
    END_DATE_MS_FIELD_NUMBER: _ClassVar[int]
    BUSINESS_ID_FIELD_NUMBER: _ClassVar[int]
    TAGS_FIELD_NUMBER: _ClassVar[int]
    PARENT_PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    MOVED_TO_KEY_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    process_instance_key: int
    process_definition_id: str
    process_definition_key: int
    process_definition_version: int
    state: InstanceState
    has_incident: bool
    start_date_ms: int
    end_date_ms: int
    business_id: str
    tags: _containers.RepeatedScalarFieldContainer[str]
    parent_process_instance_key: int
    moved_to_key: int
    tenant_id: str
    def __init__(self, process_instance_key: _Optional[int] = ..., process_definition_id: _Optional[str] = ..., process_definition_key: _Optional[int] = ..., process_definition_version: _Optional[int] = ..., state: _Optional[_Union[InstanceState, str]] = ..., has_incident: bool = ..., start_date_ms: _Optional[int] = ..., end_date_ms: _Optional[int] = ..., business_id: _Optional[str] = ..., tags: _Optional[_Iterable[str]] = ..., parent_process_instance_key: _Optional[int] = ..., moved_to_key: _Optional[int] = ..., tenant_id: _Optional[str] = ...) -> None: ...

class ProcessInstanceFilter(_message.Message):
    __slots__ = ("process_definition_id", "process_definition_key", "state", "has_incident", "business_id", "parent_process_instance_key", "tags", "variables", "tenant_id", "conditions")
    PROCESS_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_KEY_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    HAS_INCIDENT_FIELD_NUMBER: _ClassVar[int]
    BUSINESS_ID_FIELD_NUMBER: _ClassVar[int]
    PARENT_PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    TAGS_FIELD_NUMBER: _ClassVar[int]
    VARIABLES_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    process_definition_id: str
    process_definition_key: int
    state: InstanceState
    has_incident: bool
    business_id: str
    parent_process_instance_key: int
    tags: _containers.RepeatedScalarFieldContainer[str]
    variables: _containers.RepeatedCompositeFieldContainer[VariableMatch]
    tenant_id: str
    conditions: str
    def __init__(self, process_definition_id: _Optional[str] = ..., process_definition_key: _Optional[int] = ..., state: _Optional[_Union[InstanceState, str]] = ..., has_incident: bool = ..., business_id: _Optional[str] = ..., parent_process_instance_key: _Optional[int] = ..., tags: _Optional[_Iterable[str]] = ..., variables: _Optional[_Iterable[_Union[VariableMatch, _Mapping]]] = ..., tenant_id: _Optional[str] = ..., conditions: _Optional[str] = ...) -> None: ...

class SearchProcessInstancesRequest(_message.Message):
    __slots__ = ("filter", "sort", "page_size", "page_token")
    FILTER_FIELD_NUMBER: _ClassVar[int]
    SORT_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    filter: ProcessInstanceFilter
    sort: _containers.RepeatedCompositeFieldContainer[SortField]
    page_size: int
    page_token: str
    def __init__(self, filter: _Optional[_Union[ProcessInstanceFilter, _Mapping]] = ..., sort: _Optional[_Iterable[_Union[SortField, _Mapping]]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class SearchProcessInstancesResponse(_message.Message):
    __slots__ = ("items", "next_page_token", "total_items", "has_more_total_items")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    HAS_MORE_TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[ProcessInstanceInfo]
    next_page_token: str
    total_items: int
    has_more_total_items: bool
    def __init__(self, items: _Optional[_Iterable[_Union[ProcessInstanceInfo, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., total_items: _Optional[int] = ..., has_more_total_items: bool = ...) -> None: ...

class VariableMatch(_message.Message):
    __slots__ = ("name", "value")
    NAME_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    name: str
    value: str
    def __init__(self, name: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...

class GetProcessInstanceRequest(_message.Message):
    __slots__ = ("process_instance_key",)
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    process_instance_key: int
    def __init__(self, process_instance_key: _Optional[int] = ...) -> None: ...

class GetProcessInstanceResponse(_message.Message):
    __slots__ = ("process_instance",)
    PROCESS_INSTANCE_FIELD_NUMBER: _ClassVar[int]
    process_instance: ProcessInstanceInfo
    def __init__(self, process_instance: _Optional[_Union[ProcessInstanceInfo, _Mapping]] = ...) -> None: ...

class ElementInstanceInfo(_message.Message):
    __slots__ = ("element_instance_key", "element_id", "element_name", "type", "state", "start_date_ms", "end_date_ms", "incident_key", "process_instance_key", "process_definition_id", "tenant_id")
    ELEMENT_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    ELEMENT_ID_FIELD_NUMBER: _ClassVar[int]
    ELEMENT_NAME_FIELD_NUMBER: _ClassVar[int]
    TYPE_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    START_DATE_MS_FIELD_NUMBER: _ClassVar[int]
    END_DATE_MS_FIELD_NUMBER: _ClassVar[int]
    INCIDENT_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    element_instance_key: int
    element_id: str
    element_name: str
    type: str
    state: InstanceState
    start_date_ms: int
    end_date_ms: int
    incident_key: int
    process_instance_key: int
    process_definition_id: str
    tenant_id: str
    def __init__(self, element_instance_key: _Optional[int] = ..., element_id: _Optional[str] = ..., element_name: _Optional[str] = ..., type: _Optional[str] = ..., state: _Optional[_Union[InstanceState, str]] = ..., start_date_ms: _Optional[int] = ..., end_date_ms: _Optional[int] = ..., incident_key: _Optional[int] = ..., process_instance_key: _Optional[int] = ..., process_definition_id: _Optional[str] = ..., tenant_id: _Optional[str] = ...) -> None: ...

class ElementInstanceFilter(_message.Message):
    __slots__ = ("process_instance_key", "process_definition_id", "element_id", "state", "tenant_id", "conditions")
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    ELEMENT_ID_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    process_instance_key: int
    process_definition_id: str
    element_id: str
    state: InstanceState
    tenant_id: str
    conditions: str
    def __init__(self, process_instance_key: _Optional[int] = ..., process_definition_id: _Optional[str] = ..., element_id: _Optional[str] = ..., state: _Optional[_Union[InstanceState, str]] = ..., tenant_id: _Optional[str] = ..., conditions: _Optional[str] = ...) -> None: ...

class SearchElementInstancesRequest(_message.Message):
    __slots__ = ("filter", "sort", "page_size", "page_token")
    FILTER_FIELD_NUMBER: _ClassVar[int]
    SORT_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    filter: ElementInstanceFilter
    sort: _containers.RepeatedCompositeFieldContainer[SortField]
    page_size: int
    page_token: str
    def __init__(self, filter: _Optional[_Union[ElementInstanceFilter, _Mapping]] = ..., sort: _Optional[_Iterable[_Union[SortField, _Mapping]]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class SearchElementInstancesResponse(_message.Message):
    __slots__ = ("items", "next_page_token", "total_items", "has_more_total_items")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    HAS_MORE_TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[ElementInstanceInfo]
    next_page_token: str
    total_items: int
    has_more_total_items: bool
    def __init__(self, items: _Optional[_Iterable[_Union[ElementInstanceInfo, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., total_items: _Optional[int] = ..., has_more_total_items: bool = ...) -> None: ...

class GetVariablesRequest(_message.Message):
    __slots__ = ("scope_key", "names")
    SCOPE_KEY_FIELD_NUMBER: _ClassVar[int]
    NAMES_FIELD_NUMBER: _ClassVar[int]
    scope_key: int
    names: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, scope_key: _Optional[int] = ..., names: _Optional[_Iterable[str]] = ...) -> None: ...

class GetVariablesResponse(_message.Message):
    __slots__ = ("variables",)
    VARIABLES_FIELD_NUMBER: _ClassVar[int]
    variables: str
    def __init__(self, variables: _Optional[str] = ...) -> None: ...

class IncidentInfo(_message.Message):
    __slots__ = ("incident_key", "state", "error_type", "error_message", "creation_time_ms", "resolution_time_ms", "job_key", "process_instance_key", "process_definition_id", "element_id", "element_instance_key", "tenant_id")
    INCIDENT_KEY_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    ERROR_TYPE_FIELD_NUMBER: _ClassVar[int]
    ERROR_MESSAGE_FIELD_NUMBER: _ClassVar[int]
    CREATION_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    RESOLUTION_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    JOB_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    ELEMENT_ID_FIELD_NUMBER: _ClassVar[int]
    ELEMENT_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    incident_key: int
    state: IncidentState
    error_type: str
    error_message: str
    creation_time_ms: int
    resolution_time_ms: int
    job_key: int
    process_instance_key: int
    process_definition_id: str
    element_id: str
    element_instance_key: int
    tenant_id: str
    def __init__(self, incident_key: _Optional[int] = ..., state: _Optional[_Union[IncidentState, str]] = ..., error_type: _Optional[str] = ..., error_message: _Optional[str] = ..., creation_time_ms: _Optional[int] = ..., resolution_time_ms: _Optional[int] = ..., job_key: _Optional[int] = ..., process_instance_key: _Optional[int] = ..., process_definition_id: _Optional[str] = ..., element_id: _Optional[str] = ..., element_instance_key: _Optional[int] = ..., tenant_id: _Optional[str] = ...) -> None: ...

class IncidentFilter(_message.Message):
    __slots__ = ("process_instance_key", "process_definition_id", "element_id", "state", "error_type", "tenant_id", "conditions")
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    ELEMENT_ID_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    ERROR_TYPE_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    process_instance_key: int
    process_definition_id: str
    element_id: str
    state: IncidentState
    error_type: str
    tenant_id: str
    conditions: str
    def __init__(self, process_instance_key: _Optional[int] = ..., process_definition_id: _Optional[str] = ..., element_id: _Optional[str] = ..., state: _Optional[_Union[IncidentState, str]] = ..., error_type: _Optional[str] = ..., tenant_id: _Optional[str] = ..., conditions: _Optional[str] = ...) -> None: ...

class SearchIncidentsRequest(_message.Message):
    __slots__ = ("filter", "sort", "page_size", "page_token")
    FILTER_FIELD_NUMBER: _ClassVar[int]
    SORT_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    filter: IncidentFilter
    sort: _containers.RepeatedCompositeFieldContainer[SortField]
    page_size: int
    page_token: str
    def __init__(self, filter: _Optional[_Union[IncidentFilter, _Mapping]] = ..., sort: _Optional[_Iterable[_Union[SortField, _Mapping]]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class SearchIncidentsResponse(_message.Message):
    __slots__ = ("items", "next_page_token", "total_items", "has_more_total_items")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    HAS_MORE_TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[IncidentInfo]
    next_page_token: str
    total_items: int
    has_more_total_items: bool
    def __init__(self, items: _Optional[_Iterable[_Union[IncidentInfo, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., total_items: _Optional[int] = ..., has_more_total_items: bool = ...) -> None: ...

class JobInfo(_message.Message):
    __slots__ = ("job_key", "type", "phase", "state", "worker", "attempt", "retries", "error_message", "error_code", "creation_time_ms", "deadline_ms", "end_time_ms", "process_instance_key", "process_definition_id", "element_id", "element_instance_key", "tenant_id")
    JOB_KEY_FIELD_NUMBER: _ClassVar[int]
    TYPE_FIELD_NUMBER: _ClassVar[int]
    PHASE_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    WORKER_FIELD_NUMBER: _ClassVar[int]
    ATTEMPT_FIELD_NUMBER: _ClassVar[int]
    RETRIES_FIELD_NUMBER: _ClassVar[int]
    ERROR_MESSAGE_FIELD_NUMBER: _ClassVar[int]
    ERROR_CODE_FIELD_NUMBER: _ClassVar[int]
    CREATION_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    DEADLINE_MS_FIELD_NUMBER: _ClassVar[int]
    END_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    ELEMENT_ID_FIELD_NUMBER: _ClassVar[int]
    ELEMENT_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    job_key: int
    type: str
    phase: JobPhase
    state: str
    worker: str
    attempt: int
    retries: int
    error_message: str
    error_code: str
    creation_time_ms: int
    deadline_ms: int
    end_time_ms: int
    process_instance_key: int
    process_definition_id: str
    element_id: str
    element_instance_key: int
    tenant_id: str
    def __init__(self, job_key: _Optional[int] = ..., type: _Optional[str] = ..., phase: _Optional[_Union[JobPhase, str]] = ..., state: _Optional[str] = ..., worker: _Optional[str] = ..., attempt: _Optional[int] = ..., retries: _Optional[int] = ..., error_message: _Optional[str] = ..., error_code: _Optional[str] = ..., creation_time_ms: _Optional[int] = ..., deadline_ms: _Optional[int] = ..., end_time_ms: _Optional[int] = ..., process_instance_key: _Optional[int] = ..., process_definition_id: _Optional[str] = ..., element_id: _Optional[str] = ..., element_instance_key: _Optional[int] = ..., tenant_id: _Optional[str] = ...) -> None: ...

class JobFilter(_message.Message):
    __slots__ = ("process_instance_key", "process_definition_id", "type", "phase", "tenant_id", "conditions")
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    TYPE_FIELD_NUMBER: _ClassVar[int]
    PHASE_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    process_instance_key: int
    process_definition_id: str
    type: str
    phase: JobPhase
    tenant_id: str
    conditions: str
    def __init__(self, process_instance_key: _Optional[int] = ..., process_definition_id: _Optional[str] = ..., type: _Optional[str] = ..., phase: _Optional[_Union[JobPhase, str]] = ..., tenant_id: _Optional[str] = ..., conditions: _Optional[str] = ...) -> None: ...

class SearchJobsRequest(_message.Message):
    __slots__ = ("filter", "sort", "page_size", "page_token")
    FILTER_FIELD_NUMBER: _ClassVar[int]
    SORT_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    filter: JobFilter
    sort: _containers.RepeatedCompositeFieldContainer[SortField]
    page_size: int
    page_token: str
    def __init__(self, filter: _Optional[_Union[JobFilter, _Mapping]] = ..., sort: _Optional[_Iterable[_Union[SortField, _Mapping]]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class SearchJobsResponse(_message.Message):
    __slots__ = ("items", "next_page_token", "total_items", "has_more_total_items")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    HAS_MORE_TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[JobInfo]
    next_page_token: str
    total_items: int
    has_more_total_items: bool
    def __init__(self, items: _Optional[_Iterable[_Union[JobInfo, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., total_items: _Optional[int] = ..., has_more_total_items: bool = ...) -> None: ...

class JobProgressInfo(_message.Message):
    __slots__ = ("job_key", "done", "of", "message", "report_time_ms", "process_instance_key")
    JOB_KEY_FIELD_NUMBER: _ClassVar[int]
    DONE_FIELD_NUMBER: _ClassVar[int]
    OF_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    REPORT_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    job_key: int
    done: int
    of: int
    message: str
    report_time_ms: int
    process_instance_key: int
    def __init__(self, job_key: _Optional[int] = ..., done: _Optional[int] = ..., of: _Optional[int] = ..., message: _Optional[str] = ..., report_time_ms: _Optional[int] = ..., process_instance_key: _Optional[int] = ...) -> None: ...

class JobProgressFilter(_message.Message):
    __slots__ = ("process_instance_key", "job_key", "tenant_id", "conditions")
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    JOB_KEY_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    process_instance_key: int
    job_key: int
    tenant_id: str
    conditions: str
    def __init__(self, process_instance_key: _Optional[int] = ..., job_key: _Optional[int] = ..., tenant_id: _Optional[str] = ..., conditions: _Optional[str] = ...) -> None: ...

class SearchJobProgressRequest(_message.Message):
    __slots__ = ("filter", "sort", "page_size", "page_token")
    FILTER_FIELD_NUMBER: _ClassVar[int]
    SORT_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    filter: JobProgressFilter
    sort: _containers.RepeatedCompositeFieldContainer[SortField]
    page_size: int
    page_token: str
    def __init__(self, filter: _Optional[_Union[JobProgressFilter, _Mapping]] = ..., sort: _Optional[_Iterable[_Union[SortField, _Mapping]]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class SearchJobProgressResponse(_message.Message):
    __slots__ = ("items", "next_page_token", "total_items", "has_more_total_items")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    HAS_MORE_TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[JobProgressInfo]
    next_page_token: str
    total_items: int
    has_more_total_items: bool
    def __init__(self, items: _Optional[_Iterable[_Union[JobProgressInfo, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., total_items: _Optional[int] = ..., has_more_total_items: bool = ...) -> None: ...

class JobLogInfo(_message.Message):
    __slots__ = ("job_key", "attempt", "level", "message", "time_ms", "process_instance_key")
    JOB_KEY_FIELD_NUMBER: _ClassVar[int]
    ATTEMPT_FIELD_NUMBER: _ClassVar[int]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    TIME_MS_FIELD_NUMBER: _ClassVar[int]
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    job_key: int
    attempt: int
    level: _progress_pb2.LogLevel
    message: str
    time_ms: int
    process_instance_key: int
    def __init__(self, job_key: _Optional[int] = ..., attempt: _Optional[int] = ..., level: _Optional[_Union[_progress_pb2.LogLevel, str]] = ..., message: _Optional[str] = ..., time_ms: _Optional[int] = ..., process_instance_key: _Optional[int] = ...) -> None: ...

class JobLogFilter(_message.Message):
    __slots__ = ("process_instance_key", "job_key", "tenant_id", "conditions")
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    JOB_KEY_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    process_instance_key: int
    job_key: int
    tenant_id: str
    conditions: str
    def __init__(self, process_instance_key: _Optional[int] = ..., job_key: _Optional[int] = ..., tenant_id: _Optional[str] = ..., conditions: _Optional[str] = ...) -> None: ...

class SearchJobLogsRequest(_message.Message):
    __slots__ = ("filter", "sort", "page_size", "page_token")
    FILTER_FIELD_NUMBER: _ClassVar[int]
    SORT_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    filter: JobLogFilter
    sort: _containers.RepeatedCompositeFieldContainer[SortField]
    page_size: int
    page_token: str
    def __init__(self, filter: _Optional[_Union[JobLogFilter, _Mapping]] = ..., sort: _Optional[_Iterable[_Union[SortField, _Mapping]]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class SearchJobLogsResponse(_message.Message):
    __slots__ = ("items", "next_page_token", "total_items", "has_more_total_items")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    HAS_MORE_TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[JobLogInfo]
    next_page_token: str
    total_items: int
    has_more_total_items: bool
    def __init__(self, items: _Optional[_Iterable[_Union[JobLogInfo, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., total_items: _Optional[int] = ..., has_more_total_items: bool = ...) -> None: ...

class JournalEntryInfo(_message.Message):
    __slots__ = ("job_key", "kind", "name", "occurrence", "state", "value", "is_value_cut", "failure_message", "start_time_ms", "end_time_ms", "due_date_ms", "called_instance_key", "process_instance_key")
    JOB_KEY_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    OCCURRENCE_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    IS_VALUE_CUT_FIELD_NUMBER: _ClassVar[int]
    FAILURE_MESSAGE_FIELD_NUMBER: _ClassVar[int]
    START_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    END_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    DUE_DATE_MS_FIELD_NUMBER: _ClassVar[int]
    CALLED_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    job_key: int
    kind: _journal_pb2.EntryKind
    name: str
    occurrence: int
    state: JournalEntryState
    value: str
    is_value_cut: bool
    failure_message: str
    start_time_ms: int
    end_time_ms: int
    due_date_ms: int
    called_instance_key: int
    process_instance_key: int
    def __init__(self, job_key: _Optional[int] = ..., kind: _Optional[_Union[_journal_pb2.EntryKind, str]] = ..., name: _Optional[str] = ..., occurrence: _Optional[int] = ..., state: _Optional[_Union[JournalEntryState, str]] = ..., value: _Optional[str] = ..., is_value_cut: bool = ..., failure_message: _Optional[str] = ..., start_time_ms: _Optional[int] = ..., end_time_ms: _Optional[int] = ..., due_date_ms: _Optional[int] = ..., called_instance_key: _Optional[int] = ..., process_instance_key: _Optional[int] = ...) -> None: ...

class JournalEntryFilter(_message.Message):
    __slots__ = ("process_instance_key", "job_key", "state", "tenant_id", "conditions")
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    JOB_KEY_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    process_instance_key: int
    job_key: int
    state: JournalEntryState
    tenant_id: str
    conditions: str
    def __init__(self, process_instance_key: _Optional[int] = ..., job_key: _Optional[int] = ..., state: _Optional[_Union[JournalEntryState, str]] = ..., tenant_id: _Optional[str] = ..., conditions: _Optional[str] = ...) -> None: ...

class SearchJournalEntriesRequest(_message.Message):
    __slots__ = ("filter", "sort", "page_size", "page_token")
    FILTER_FIELD_NUMBER: _ClassVar[int]
    SORT_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    filter: JournalEntryFilter
    sort: _containers.RepeatedCompositeFieldContainer[SortField]
    page_size: int
    page_token: str
    def __init__(self, filter: _Optional[_Union[JournalEntryFilter, _Mapping]] = ..., sort: _Optional[_Iterable[_Union[SortField, _Mapping]]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class SearchJournalEntriesResponse(_message.Message):
    __slots__ = ("items", "next_page_token", "total_items", "has_more_total_items")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    HAS_MORE_TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[JournalEntryInfo]
    next_page_token: str
    total_items: int
    has_more_total_items: bool
    def __init__(self, items: _Optional[_Iterable[_Union[JournalEntryInfo, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., total_items: _Optional[int] = ..., has_more_total_items: bool = ...) -> None: ...

class UserTaskInfo(_message.Message):
    __slots__ = ("user_task_key", "name", "state", "assignee", "candidate_groups", "candidate_users", "priority", "creation_date_ms", "due_date_ms", "follow_up_date_ms", "completion_date_ms", "form_key", "external_form_reference", "custom_headers", "process_instance_key", "process_definition_id", "element_id", "element_instance_key", "tenant_id")
    USER_TASK_KEY_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    ASSIGNEE_FIELD_NUMBER: _ClassVar[int]
    CANDIDATE_GROUPS_FIELD_NUMBER: _ClassVar[int]
    CANDIDATE_USERS_FIELD_NUMBER: _ClassVar[int]
    PRIORITY_FIELD_NUMBER: _ClassVar[int]
    CREATION_DATE_MS_FIELD_NUMBER: _ClassVar[int]
    DUE_DATE_MS_FIELD_NUMBER: _ClassVar[int]
    FOLLOW_UP_DATE_MS_FIELD_NUMBER: _ClassVar[int]
    COMPLETION_DATE_MS_FIELD_NUMBER: _ClassVar[int]
    FORM_KEY_FIELD_NUMBER: _ClassVar[int]
    EXTERNAL_FORM_REFERENCE_FIELD_NUMBER: _ClassVar[int]
    CUSTOM_HEADERS_FIELD_NUMBER: _ClassVar[int]
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    ELEMENT_ID_FIELD_NUMBER: _ClassVar[int]
    ELEMENT_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    user_task_key: int
    name: str
    state: UserTaskState
    assignee: str
    candidate_groups: _containers.RepeatedScalarFieldContainer[str]
    candidate_users: _containers.RepeatedScalarFieldContainer[str]
    priority: int
    creation_date_ms: int
    due_date_ms: int
    follow_up_date_ms: int
    completion_date_ms: int
    form_key: int
    external_form_reference: str
    custom_headers: str
    process_instance_key: int
    process_definition_id: str
    element_id: str
    element_instance_key: int
    tenant_id: str
    def __init__(self, user_task_key: _Optional[int] = ..., name: _Optional[str] = ..., state: _Optional[_Union[UserTaskState, str]] = ..., assignee: _Optional[str] = ..., candidate_groups: _Optional[_Iterable[str]] = ..., candidate_users: _Optional[_Iterable[str]] = ..., priority: _Optional[int] = ..., creation_date_ms: _Optional[int] = ..., due_date_ms: _Optional[int] = ..., follow_up_date_ms: _Optional[int] = ..., completion_date_ms: _Optional[int] = ..., form_key: _Optional[int] = ..., external_form_reference: _Optional[str] = ..., custom_headers: _Optional[str] = ..., process_instance_key: _Optional[int] = ..., process_definition_id: _Optional[str] = ..., element_id: _Optional[str] = ..., element_instance_key: _Optional[int] = ..., tenant_id: _Optional[str] = ...) -> None: ...

class UserTaskFilter(_message.Message):
    __slots__ = ("process_instance_key", "process_definition_id", "element_id", "state", "assignee", "candidate_group", "candidate_user", "tenant_id", "conditions")
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    ELEMENT_ID_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    ASSIGNEE_FIELD_NUMBER: _ClassVar[int]
    CANDIDATE_GROUP_FIELD_NUMBER: _ClassVar[int]
    CANDIDATE_USER_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    process_instance_key: int
    process_definition_id: str
    element_id: str
    state: UserTaskState
    assignee: str
    candidate_group: str
    candidate_user: str
    tenant_id: str
    conditions: str
    def __init__(self, process_instance_key: _Optional[int] = ..., process_definition_id: _Optional[str] = ..., element_id: _Optional[str] = ..., state: _Optional[_Union[UserTaskState, str]] = ..., assignee: _Optional[str] = ..., candidate_group: _Optional[str] = ..., candidate_user: _Optional[str] = ..., tenant_id: _Optional[str] = ..., conditions: _Optional[str] = ...) -> None: ...

class SearchUserTasksRequest(_message.Message):
    __slots__ = ("filter", "sort", "page_size", "page_token")
    FILTER_FIELD_NUMBER: _ClassVar[int]
    SORT_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    filter: UserTaskFilter
    sort: _containers.RepeatedCompositeFieldContainer[SortField]
    page_size: int
    page_token: str
    def __init__(self, filter: _Optional[_Union[UserTaskFilter, _Mapping]] = ..., sort: _Optional[_Iterable[_Union[SortField, _Mapping]]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class SearchUserTasksResponse(_message.Message):
    __slots__ = ("items", "next_page_token", "total_items", "has_more_total_items")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    HAS_MORE_TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[UserTaskInfo]
    next_page_token: str
    total_items: int
    has_more_total_items: bool
    def __init__(self, items: _Optional[_Iterable[_Union[UserTaskInfo, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., total_items: _Optional[int] = ..., has_more_total_items: bool = ...) -> None: ...

class GetUserTaskRequest(_message.Message):
    __slots__ = ("user_task_key",)
    USER_TASK_KEY_FIELD_NUMBER: _ClassVar[int]
    user_task_key: int
    def __init__(self, user_task_key: _Optional[int] = ...) -> None: ...

class GetUserTaskResponse(_message.Message):
    __slots__ = ("user_task",)
    USER_TASK_FIELD_NUMBER: _ClassVar[int]
    user_task: UserTaskInfo
    def __init__(self, user_task: _Optional[_Union[UserTaskInfo, _Mapping]] = ...) -> None: ...

class ProcessDefinitionInfo(_message.Message):
    __slots__ = ("process_definition_key", "process_definition_id", "name", "version", "version_tag", "resource_name", "deployment_time_ms", "tenant_id")
    PROCESS_DEFINITION_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    VERSION_TAG_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_NAME_FIELD_NUMBER: _ClassVar[int]
    DEPLOYMENT_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    process_definition_key: int
    process_definition_id: str
    name: str
    version: int
    version_tag: str
    resource_name: str
    deployment_time_ms: int
    tenant_id: str
    def __init__(self, process_definition_key: _Optional[int] = ..., process_definition_id: _Optional[str] = ..., name: _Optional[str] = ..., version: _Optional[int] = ..., version_tag: _Optional[str] = ..., resource_name: _Optional[str] = ..., deployment_time_ms: _Optional[int] = ..., tenant_id: _Optional[str] = ...) -> None: ...

class ProcessDefinitionFilter(_message.Message):
    __slots__ = ("process_definition_id", "is_latest_version", "tenant_id", "conditions")
    PROCESS_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    IS_LATEST_VERSION_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    process_definition_id: str
    is_latest_version: bool
    tenant_id: str
    conditions: str
    def __init__(self, process_definition_id: _Optional[str] = ..., is_latest_version: bool = ..., tenant_id: _Optional[str] = ..., conditions: _Optional[str] = ...) -> None: ...

class SearchProcessDefinitionsRequest(_message.Message):
    __slots__ = ("filter", "sort", "page_size", "page_token")
    FILTER_FIELD_NUMBER: _ClassVar[int]
    SORT_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    filter: ProcessDefinitionFilter
    sort: _containers.RepeatedCompositeFieldContainer[SortField]
    page_size: int
    page_token: str
    def __init__(self, filter: _Optional[_Union[ProcessDefinitionFilter, _Mapping]] = ..., sort: _Optional[_Iterable[_Union[SortField, _Mapping]]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class SearchProcessDefinitionsResponse(_message.Message):
    __slots__ = ("items", "next_page_token", "total_items", "has_more_total_items")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    HAS_MORE_TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[ProcessDefinitionInfo]
    next_page_token: str
    total_items: int
    has_more_total_items: bool
    def __init__(self, items: _Optional[_Iterable[_Union[ProcessDefinitionInfo, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., total_items: _Optional[int] = ..., has_more_total_items: bool = ...) -> None: ...

class VariableInfo(_message.Message):
    __slots__ = ("variable_key", "name", "value", "scope_key", "process_instance_key", "tenant_id")
    VARIABLE_KEY_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    SCOPE_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    variable_key: int
    name: str
    value: str
    scope_key: int
    process_instance_key: int
    tenant_id: str
    def __init__(self, variable_key: _Optional[int] = ..., name: _Optional[str] = ..., value: _Optional[str] = ..., scope_key: _Optional[int] = ..., process_instance_key: _Optional[int] = ..., tenant_id: _Optional[str] = ...) -> None: ...

class VariableFilter(_message.Message):
    __slots__ = ("process_instance_key", "scope_key", "name", "value", "tenant_id", "conditions")
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    SCOPE_KEY_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    process_instance_key: int
    scope_key: int
    name: str
    value: str
    tenant_id: str
    conditions: str
    def __init__(self, process_instance_key: _Optional[int] = ..., scope_key: _Optional[int] = ..., name: _Optional[str] = ..., value: _Optional[str] = ..., tenant_id: _Optional[str] = ..., conditions: _Optional[str] = ...) -> None: ...

class SearchVariablesRequest(_message.Message):
    __slots__ = ("filter", "sort", "page_size", "page_token")
    FILTER_FIELD_NUMBER: _ClassVar[int]
    SORT_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    filter: VariableFilter
    sort: _containers.RepeatedCompositeFieldContainer[SortField]
    page_size: int
    page_token: str
    def __init__(self, filter: _Optional[_Union[VariableFilter, _Mapping]] = ..., sort: _Optional[_Iterable[_Union[SortField, _Mapping]]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class SearchVariablesResponse(_message.Message):
    __slots__ = ("items", "next_page_token", "total_items", "has_more_total_items")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    HAS_MORE_TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[VariableInfo]
    next_page_token: str
    total_items: int
    has_more_total_items: bool
    def __init__(self, items: _Optional[_Iterable[_Union[VariableInfo, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., total_items: _Optional[int] = ..., has_more_total_items: bool = ...) -> None: ...

class EvaluateExpressionRequest(_message.Message):
    __slots__ = ("expression", "variables", "scope_key")
    EXPRESSION_FIELD_NUMBER: _ClassVar[int]
    VARIABLES_FIELD_NUMBER: _ClassVar[int]
    SCOPE_KEY_FIELD_NUMBER: _ClassVar[int]
    expression: str
    variables: str
    scope_key: int
    def __init__(self, expression: _Optional[str] = ..., variables: _Optional[str] = ..., scope_key: _Optional[int] = ...) -> None: ...

class EvaluateExpressionResponse(_message.Message):
    __slots__ = ("result", "warnings")
    RESULT_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    result: str
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, result: _Optional[str] = ..., warnings: _Optional[_Iterable[str]] = ...) -> None: ...

class SequenceFlowInfo(_message.Message):
    __slots__ = ("element_id", "process_instance_key", "process_definition_id", "tenant_id")
    ELEMENT_ID_FIELD_NUMBER: _ClassVar[int]
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    element_id: str
    process_instance_key: int
    process_definition_id: str
    tenant_id: str
    def __init__(self, element_id: _Optional[str] = ..., process_instance_key: _Optional[int] = ..., process_definition_id: _Optional[str] = ..., tenant_id: _Optional[str] = ...) -> None: ...

class SequenceFlowFilter(_message.Message):
    __slots__ = ("process_instance_key", "tenant_id", "conditions")
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    process_instance_key: int
    tenant_id: str
    conditions: str
    def __init__(self, process_instance_key: _Optional[int] = ..., tenant_id: _Optional[str] = ..., conditions: _Optional[str] = ...) -> None: ...

class SearchSequenceFlowsRequest(_message.Message):
    __slots__ = ("filter", "sort", "page_size", "page_token")
    FILTER_FIELD_NUMBER: _ClassVar[int]
    SORT_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    filter: SequenceFlowFilter
    sort: _containers.RepeatedCompositeFieldContainer[SortField]
    page_size: int
    page_token: str
    def __init__(self, filter: _Optional[_Union[SequenceFlowFilter, _Mapping]] = ..., sort: _Optional[_Iterable[_Union[SortField, _Mapping]]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class SearchSequenceFlowsResponse(_message.Message):
    __slots__ = ("items", "next_page_token", "total_items", "has_more_total_items")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    HAS_MORE_TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[SequenceFlowInfo]
    next_page_token: str
    total_items: int
    has_more_total_items: bool
    def __init__(self, items: _Optional[_Iterable[_Union[SequenceFlowInfo, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., total_items: _Optional[int] = ..., has_more_total_items: bool = ...) -> None: ...

class CallLevel(_message.Message):
    __slots__ = ("process_instance_key", "process_definition_id", "process_definition_key")
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_KEY_FIELD_NUMBER: _ClassVar[int]
    process_instance_key: int
    process_definition_id: str
    process_definition_key: int
    def __init__(self, process_instance_key: _Optional[int] = ..., process_definition_id: _Optional[str] = ..., process_definition_key: _Optional[int] = ...) -> None: ...

class GetProcessInstanceCallHierarchyRequest(_message.Message):
    __slots__ = ("process_instance_key",)
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    process_instance_key: int
    def __init__(self, process_instance_key: _Optional[int] = ...) -> None: ...

class GetProcessInstanceCallHierarchyResponse(_message.Message):
    __slots__ = ("items",)
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[CallLevel]
    def __init__(self, items: _Optional[_Iterable[_Union[CallLevel, _Mapping]]] = ...) -> None: ...

class MessageInfo(_message.Message):
    __slots__ = ("message_key", "name", "correlation_key", "message_id", "state", "variables", "publication_time_ms", "deadline_ms", "tenant_id")
    MESSAGE_KEY_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_KEY_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_ID_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    VARIABLES_FIELD_NUMBER: _ClassVar[int]
    PUBLICATION_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    DEADLINE_MS_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    message_key: int
    name: str
    correlation_key: str
    message_id: str
    state: MessageState
    variables: str
    publication_time_ms: int
    deadline_ms: int
    tenant_id: str
    def __init__(self, message_key: _Optional[int] = ..., name: _Optional[str] = ..., correlation_key: _Optional[str] = ..., message_id: _Optional[str] = ..., state: _Optional[_Union[MessageState, str]] = ..., variables: _Optional[str] = ..., publication_time_ms: _Optional[int] = ..., deadline_ms: _Optional[int] = ..., tenant_id: _Optional[str] = ...) -> None: ...

class MessageFilter(_message.Message):
    __slots__ = ("name", "correlation_key", "message_id", "state", "tenant_id", "conditions")
    NAME_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_KEY_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_ID_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    name: str
    correlation_key: str
    message_id: str
    state: MessageState
    tenant_id: str
    conditions: str
    def __init__(self, name: _Optional[str] = ..., correlation_key: _Optional[str] = ..., message_id: _Optional[str] = ..., state: _Optional[_Union[MessageState, str]] = ..., tenant_id: _Optional[str] = ..., conditions: _Optional[str] = ...) -> None: ...

class SearchMessagesRequest(_message.Message):
    __slots__ = ("filter", "sort", "page_size", "page_token")
    FILTER_FIELD_NUMBER: _ClassVar[int]
    SORT_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    filter: MessageFilter
    sort: _containers.RepeatedCompositeFieldContainer[SortField]
    page_size: int
    page_token: str
    def __init__(self, filter: _Optional[_Union[MessageFilter, _Mapping]] = ..., sort: _Optional[_Iterable[_Union[SortField, _Mapping]]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class SearchMessagesResponse(_message.Message):
    __slots__ = ("items", "next_page_token", "total_items", "has_more_total_items")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    HAS_MORE_TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[MessageInfo]
    next_page_token: str
    total_items: int
    has_more_total_items: bool
    def __init__(self, items: _Optional[_Iterable[_Union[MessageInfo, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., total_items: _Optional[int] = ..., has_more_total_items: bool = ...) -> None: ...

class MessageSubscriptionInfo(_message.Message):
    __slots__ = ("message_subscription_key", "message_name", "correlation_key", "message_subscription_state", "last_updated_date_ms", "process_instance_key", "element_instance_key", "process_definition_id", "element_id", "tenant_id")
    MESSAGE_SUBSCRIPTION_KEY_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_NAME_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_KEY_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_SUBSCRIPTION_STATE_FIELD_NUMBER: _ClassVar[int]
    LAST_UPDATED_DATE_MS_FIELD_NUMBER: _ClassVar[int]
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    ELEMENT_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    ELEMENT_ID_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    message_subscription_key: int
    message_name: str
    correlation_key: str
    message_subscription_state: MessageSubscriptionState
    last_updated_date_ms: int
    process_instance_key: int
    element_instance_key: int
    process_definition_id: str
    element_id: str
    tenant_id: str
    def __init__(self, message_subscription_key: _Optional[int] = ..., message_name: _Optional[str] = ..., correlation_key: _Optional[str] = ..., message_subscription_state: _Optional[_Union[MessageSubscriptionState, str]] = ..., last_updated_date_ms: _Optional[int] = ..., process_instance_key: _Optional[int] = ..., element_instance_key: _Optional[int] = ..., process_definition_id: _Optional[str] = ..., element_id: _Optional[str] = ..., tenant_id: _Optional[str] = ...) -> None: ...

class MessageSubscriptionFilter(_message.Message):
    __slots__ = ("process_instance_key", "process_definition_id", "message_name", "correlation_key", "message_subscription_state", "tenant_id", "conditions")
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_NAME_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_KEY_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_SUBSCRIPTION_STATE_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    process_instance_key: int
    process_definition_id: str
    message_name: str
    correlation_key: str
    message_subscription_state: MessageSubscriptionState
    tenant_id: str
    conditions: str
    def __init__(self, process_instance_key: _Optional[int] = ..., process_definition_id: _Optional[str] = ..., message_name: _Optional[str] = ..., correlation_key: _Optional[str] = ..., message_subscription_state: _Optional[_Union[MessageSubscriptionState, str]] = ..., tenant_id: _Optional[str] = ..., conditions: _Optional[str] = ...) -> None: ...

class SearchMessageSubscriptionsRequest(_message.Message):
    __slots__ = ("filter", "sort", "page_size", "page_token")
    FILTER_FIELD_NUMBER: _ClassVar[int]
    SORT_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    filter: MessageSubscriptionFilter
    sort: _containers.RepeatedCompositeFieldContainer[SortField]
    page_size: int
    page_token: str
    def __init__(self, filter: _Optional[_Union[MessageSubscriptionFilter, _Mapping]] = ..., sort: _Optional[_Iterable[_Union[SortField, _Mapping]]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class SearchMessageSubscriptionsResponse(_message.Message):
    __slots__ = ("items", "next_page_token", "total_items", "has_more_total_items")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    HAS_MORE_TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[MessageSubscriptionInfo]
    next_page_token: str
    total_items: int
    has_more_total_items: bool
    def __init__(self, items: _Optional[_Iterable[_Union[MessageSubscriptionInfo, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., total_items: _Optional[int] = ..., has_more_total_items: bool = ...) -> None: ...

class CorrelationInfo(_message.Message):
    __slots__ = ("message_key", "subscription_key", "message_name", "correlation_key", "correlation_time_ms", "process_instance_key", "process_definition_id", "element_id", "tenant_id")
    MESSAGE_KEY_FIELD_NUMBER: _ClassVar[int]
    SUBSCRIPTION_KEY_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_NAME_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_KEY_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    ELEMENT_ID_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    message_key: int
    subscription_key: int
    message_name: str
    correlation_key: str
    correlation_time_ms: int
    process_instance_key: int
    process_definition_id: str
    element_id: str
    tenant_id: str
    def __init__(self, message_key: _Optional[int] = ..., subscription_key: _Optional[int] = ..., message_name: _Optional[str] = ..., correlation_key: _Optional[str] = ..., correlation_time_ms: _Optional[int] = ..., process_instance_key: _Optional[int] = ..., process_definition_id: _Optional[str] = ..., element_id: _Optional[str] = ..., tenant_id: _Optional[str] = ...) -> None: ...

class CorrelationFilter(_message.Message):
    __slots__ = ("process_instance_key", "process_definition_id", "message_name", "correlation_key", "message_key", "tenant_id", "conditions")
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_NAME_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_KEY_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_KEY_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    process_instance_key: int
    process_definition_id: str
    message_name: str
    correlation_key: str
    message_key: int
    tenant_id: str
    conditions: str
    def __init__(self, process_instance_key: _Optional[int] = ..., process_definition_id: _Optional[str] = ..., message_name: _Optional[str] = ..., correlation_key: _Optional[str] = ..., message_key: _Optional[int] = ..., tenant_id: _Optional[str] = ..., conditions: _Optional[str] = ...) -> None: ...

class SearchCorrelatedMessageSubscriptionsRequest(_message.Message):
    __slots__ = ("filter", "sort", "page_size", "page_token")
    FILTER_FIELD_NUMBER: _ClassVar[int]
    SORT_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    filter: CorrelationFilter
    sort: _containers.RepeatedCompositeFieldContainer[SortField]
    page_size: int
    page_token: str
    def __init__(self, filter: _Optional[_Union[CorrelationFilter, _Mapping]] = ..., sort: _Optional[_Iterable[_Union[SortField, _Mapping]]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class SearchCorrelatedMessageSubscriptionsResponse(_message.Message):
    __slots__ = ("items", "next_page_token", "total_items", "has_more_total_items")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    HAS_MORE_TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[CorrelationInfo]
    next_page_token: str
    total_items: int
    has_more_total_items: bool
    def __init__(self, items: _Optional[_Iterable[_Union[CorrelationInfo, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., total_items: _Optional[int] = ..., has_more_total_items: bool = ...) -> None: ...

class TimerInfo(_message.Message):
    __slots__ = ("timer_key", "due_date_ms", "repetitions", "process_instance_key", "element_instance_key", "process_definition_id", "element_id", "tenant_id")
    TIMER_KEY_FIELD_NUMBER: _ClassVar[int]
    DUE_DATE_MS_FIELD_NUMBER: _ClassVar[int]
    REPETITIONS_FIELD_NUMBER: _ClassVar[int]
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    ELEMENT_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    ELEMENT_ID_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    timer_key: int
    due_date_ms: int
    repetitions: int
    process_instance_key: int
    element_instance_key: int
    process_definition_id: str
    element_id: str
    tenant_id: str
    def __init__(self, timer_key: _Optional[int] = ..., due_date_ms: _Optional[int] = ..., repetitions: _Optional[int] = ..., process_instance_key: _Optional[int] = ..., element_instance_key: _Optional[int] = ..., process_definition_id: _Optional[str] = ..., element_id: _Optional[str] = ..., tenant_id: _Optional[str] = ...) -> None: ...

class TimerFilter(_message.Message):
    __slots__ = ("process_instance_key", "process_definition_id", "element_id", "tenant_id", "conditions")
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    ELEMENT_ID_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    process_instance_key: int
    process_definition_id: str
    element_id: str
    tenant_id: str
    conditions: str
    def __init__(self, process_instance_key: _Optional[int] = ..., process_definition_id: _Optional[str] = ..., element_id: _Optional[str] = ..., tenant_id: _Optional[str] = ..., conditions: _Optional[str] = ...) -> None: ...

class SearchTimersRequest(_message.Message):
    __slots__ = ("filter", "sort", "page_size", "page_token")
    FILTER_FIELD_NUMBER: _ClassVar[int]
    SORT_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    filter: TimerFilter
    sort: _containers.RepeatedCompositeFieldContainer[SortField]
    page_size: int
    page_token: str
    def __init__(self, filter: _Optional[_Union[TimerFilter, _Mapping]] = ..., sort: _Optional[_Iterable[_Union[SortField, _Mapping]]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class SearchTimersResponse(_message.Message):
    __slots__ = ("items", "next_page_token", "total_items", "has_more_total_items")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    HAS_MORE_TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[TimerInfo]
    next_page_token: str
    total_items: int
    has_more_total_items: bool
    def __init__(self, items: _Optional[_Iterable[_Union[TimerInfo, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., total_items: _Optional[int] = ..., has_more_total_items: bool = ...) -> None: ...

class DecisionInstanceInfo(_message.Message):
    __slots__ = ("decision_evaluation_instance_key", "decision_evaluation_key", "decision_definition_id", "decision_definition_key", "decision_definition_version", "state", "evaluation_date_ms", "evaluation_failure", "result", "evaluated_inputs", "matched_rules", "process_instance_key", "element_instance_key", "tenant_id")
    DECISION_EVALUATION_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    DECISION_EVALUATION_KEY_FIELD_NUMBER: _ClassVar[int]
    DECISION_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    DECISION_DEFINITION_KEY_FIELD_NUMBER: _ClassVar[int]
    DECISION_DEFINITION_VERSION_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    EVALUATION_DATE_MS_FIELD_NUMBER: _ClassVar[int]
    EVALUATION_FAILURE_FIELD_NUMBER: _ClassVar[int]
    RESULT_FIELD_NUMBER: _ClassVar[int]
    EVALUATED_INPUTS_FIELD_NUMBER: _ClassVar[int]
    MATCHED_RULES_FIELD_NUMBER: _ClassVar[int]
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    ELEMENT_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    decision_evaluation_instance_key: str
    decision_evaluation_key: int
    decision_definition_id: str
    decision_definition_key: int
    decision_definition_version: int
    state: DecisionInstanceState
    evaluation_date_ms: int
    evaluation_failure: str
    result: str
    evaluated_inputs: str
    matched_rules: str
    process_instance_key: int
    element_instance_key: int
    tenant_id: str
    def __init__(self, decision_evaluation_instance_key: _Optional[str] = ..., decision_evaluation_key: _Optional[int] = ..., decision_definition_id: _Optional[str] = ..., decision_definition_key: _Optional[int] = ..., decision_definition_version: _Optional[int] = ..., state: _Optional[_Union[DecisionInstanceState, str]] = ..., evaluation_date_ms: _Optional[int] = ..., evaluation_failure: _Optional[str] = ..., result: _Optional[str] = ..., evaluated_inputs: _Optional[str] = ..., matched_rules: _Optional[str] = ..., process_instance_key: _Optional[int] = ..., element_instance_key: _Optional[int] = ..., tenant_id: _Optional[str] = ...) -> None: ...

class DecisionInstanceFilter(_message.Message):
    __slots__ = ("process_instance_key", "decision_definition_id", "decision_evaluation_key", "state", "tenant_id", "conditions")
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    DECISION_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    DECISION_EVALUATION_KEY_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    process_instance_key: int
    decision_definition_id: str
    decision_evaluation_key: int
    state: DecisionInstanceState
    tenant_id: str
    conditions: str
    def __init__(self, process_instance_key: _Optional[int] = ..., decision_definition_id: _Optional[str] = ..., decision_evaluation_key: _Optional[int] = ..., state: _Optional[_Union[DecisionInstanceState, str]] = ..., tenant_id: _Optional[str] = ..., conditions: _Optional[str] = ...) -> None: ...

class SearchDecisionInstancesRequest(_message.Message):
    __slots__ = ("filter", "sort", "page_size", "page_token")
    FILTER_FIELD_NUMBER: _ClassVar[int]
    SORT_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    filter: DecisionInstanceFilter
    sort: _containers.RepeatedCompositeFieldContainer[SortField]
    page_size: int
    page_token: str
    def __init__(self, filter: _Optional[_Union[DecisionInstanceFilter, _Mapping]] = ..., sort: _Optional[_Iterable[_Union[SortField, _Mapping]]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class SearchDecisionInstancesResponse(_message.Message):
    __slots__ = ("items", "next_page_token", "total_items", "has_more_total_items")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    HAS_MORE_TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[DecisionInstanceInfo]
    next_page_token: str
    total_items: int
    has_more_total_items: bool
    def __init__(self, items: _Optional[_Iterable[_Union[DecisionInstanceInfo, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., total_items: _Optional[int] = ..., has_more_total_items: bool = ...) -> None: ...
