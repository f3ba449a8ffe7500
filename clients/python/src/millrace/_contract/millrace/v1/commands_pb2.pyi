from millrace._contract.gateway import gateway_pb2 as _gateway_pb2
from millrace._contract.millrace.v1 import position_pb2 as _position_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class CreateProcessInstanceRequest(_message.Message):
    __slots__ = ("instance", "request_id", "await_result", "request_timeout_ms", "fetch_variables")
    INSTANCE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    AWAIT_RESULT_FIELD_NUMBER: _ClassVar[int]
    REQUEST_TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    FETCH_VARIABLES_FIELD_NUMBER: _ClassVar[int]
    instance: _gateway_pb2.CreateProcessInstanceRequest
    request_id: str
    await_result: bool
    request_timeout_ms: int
    fetch_variables: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, instance: _Optional[_Union[_gateway_pb2.CreateProcessInstanceRequest, _Mapping]] = ..., request_id: _Optional[str] = ..., await_result: bool = ..., request_timeout_ms: _Optional[int] = ..., fetch_variables: _Optional[_Iterable[str]] = ...) -> None: ...

class CreateProcessInstanceResponse(_message.Message):
    __slots__ = ("process_definition_key", "bpmn_process_id", "version", "process_instance_key", "tenant_id", "variables", "repeated", "positions")
    PROCESS_DEFINITION_KEY_FIELD_NUMBER: _ClassVar[int]
    BPMN_PROCESS_ID_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    VARIABLES_FIELD_NUMBER: _ClassVar[int]
    REPEATED_FIELD_NUMBER: _ClassVar[int]
    POSITIONS_FIELD_NUMBER: _ClassVar[int]
    process_definition_key: int
    bpmn_process_id: str
    version: int
    process_instance_key: int
    tenant_id: str
    variables: str
    repeated: bool
    positions: _containers.RepeatedCompositeFieldContainer[_position_pb2.PositionToken]
    def __init__(self, process_definition_key: _Optional[int] = ..., bpmn_process_id: _Optional[str] = ..., version: _Optional[int] = ..., process_instance_key: _Optional[int] = ..., tenant_id: _Optional[str] = ..., variables: _Optional[str] = ..., repeated: bool = ..., positions: _Optional[_Iterable[_Union[_position_pb2.PositionToken, _Mapping]]] = ...) -> None: ...

class CreateProcessInstancesRequest(_message.Message):
    __slots__ = ("items",)
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[CreateProcessInstanceRequest]
    def __init__(self, items: _Optional[_Iterable[_Union[CreateProcessInstanceRequest, _Mapping]]] = ...) -> None: ...

class CreateProcessInstancesResponse(_message.Message):
    __slots__ = ("results", "positions")
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    POSITIONS_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[CreateProcessInstancesResult]
    positions: _containers.RepeatedCompositeFieldContainer[_position_pb2.PositionToken]
    def __init__(self, results: _Optional[_Iterable[_Union[CreateProcessInstancesResult, _Mapping]]] = ..., positions: _Optional[_Iterable[_Union[_position_pb2.PositionToken, _Mapping]]] = ...) -> None: ...

class CreateProcessInstancesResult(_message.Message):
    __slots__ = ("code", "message", "instance", "status_details")
    CODE_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    INSTANCE_FIELD_NUMBER: _ClassVar[int]
    STATUS_DETAILS_FIELD_NUMBER: _ClassVar[int]
    code: int
    message: str
    instance: CreateProcessInstanceResponse
    status_details: bytes
    def __init__(self, code: _Optional[int] = ..., message: _Optional[str] = ..., instance: _Optional[_Union[CreateProcessInstanceResponse, _Mapping]] = ..., status_details: _Optional[bytes] = ...) -> None: ...

class PublishMessageRequest(_message.Message):
    __slots__ = ("message", "request_id", "buffer_for_open")
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    BUFFER_FOR_OPEN_FIELD_NUMBER: _ClassVar[int]
    message: _gateway_pb2.PublishMessageRequest
    request_id: str
    buffer_for_open: bool
    def __init__(self, message: _Optional[_Union[_gateway_pb2.PublishMessageRequest, _Mapping]] = ..., request_id: _Optional[str] = ..., buffer_for_open: bool = ...) -> None: ...

class PublishMessageResponse(_message.Message):
    __slots__ = ("message_key", "tenant_id", "repeated", "positions")
    MESSAGE_KEY_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    REPEATED_FIELD_NUMBER: _ClassVar[int]
    POSITIONS_FIELD_NUMBER: _ClassVar[int]
    message_key: int
    tenant_id: str
    repeated: bool
    positions: _containers.RepeatedCompositeFieldContainer[_position_pb2.PositionToken]
    def __init__(self, message_key: _Optional[int] = ..., tenant_id: _Optional[str] = ..., repeated: bool = ..., positions: _Optional[_Iterable[_Union[_position_pb2.PositionToken, _Mapping]]] = ...) -> None: ...

class CorrelateMessageRequest(_message.Message):
    __slots__ = ("name", "correlation_key", "variables", "tenant_id", "request_id")
    NAME_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_KEY_FIELD_NUMBER: _ClassVar[int]
    VARIABLES_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    name: str
    correlation_key: str
    variables: str
    tenant_id: str
    request_id: str
    def __init__(self, name: _Optional[str] = ..., correlation_key: _Optional[str] = ..., variables: _Optional[str] = ..., tenant_id: _Optional[str] = ..., request_id: _Optional[str] = ...) -> None: ...

class CorrelateMessageResponse(_message.Message):
    __slots__ = ("message_key", "process_instance_key", "tenant_id", "repeated", "positions")
    MESSAGE_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    REPEATED_FIELD_NUMBER: _ClassVar[int]
    POSITIONS_FIELD_NUMBER: _ClassVar[int]
    message_key: int
    process_instance_key: int
    tenant_id: str
    repeated: bool
    positions: _containers.RepeatedCompositeFieldContainer[_position_pb2.PositionToken]
    def __init__(self, message_key: _Optional[int] = ..., process_instance_key: _Optional[int] = ..., tenant_id: _Optional[str] = ..., repeated: bool = ..., positions: _Optional[_Iterable[_Union[_position_pb2.PositionToken, _Mapping]]] = ...) -> None: ...

class CompleteUserTaskRequest(_message.Message):
    __slots__ = ("user_task_key", "variables", "action")
    USER_TASK_KEY_FIELD_NUMBER: _ClassVar[int]
    VARIABLES_FIELD_NUMBER: _ClassVar[int]
    ACTION_FIELD_NUMBER: _ClassVar[int]
    user_task_key: int
    variables: str
    action: str
    def __init__(self, user_task_key: _Optional[int] = ..., variables: _Optional[str] = ..., action: _Optional[str] = ...) -> None: ...

class CompleteUserTaskResponse(_message.Message):
    __slots__ = ("positions",)
    POSITIONS_FIELD_NUMBER: _ClassVar[int]
    positions: _containers.RepeatedCompositeFieldContainer[_position_pb2.PositionToken]
    def __init__(self, positions: _Optional[_Iterable[_Union[_position_pb2.PositionToken, _Mapping]]] = ...) -> None: ...

class AssignUserTaskRequest(_message.Message):
    __slots__ = ("user_task_key", "assignee", "allow_override", "action")
    USER_TASK_KEY_FIELD_NUMBER: _ClassVar[int]
    ASSIGNEE_FIELD_NUMBER: _ClassVar[int]
    ALLOW_OVERRIDE_FIELD_NUMBER: _ClassVar[int]
    ACTION_FIELD_NUMBER: _ClassVar[int]
    user_task_key: int
    assignee: str
    allow_override: bool
    action: str
    def __init__(self, user_task_key: _Optional[int] = ..., assignee: _Optional[str] = ..., allow_override: bool = ..., action: _Optional[str] = ...) -> None: ...

class AssignUserTaskResponse(_message.Message):
    __slots__ = ("positions",)
    POSITIONS_FIELD_NUMBER: _ClassVar[int]
    positions: _containers.RepeatedCompositeFieldContainer[_position_pb2.PositionToken]
    def __init__(self, positions: _Optional[_Iterable[_Union[_position_pb2.PositionToken, _Mapping]]] = ...) -> None: ...

class ClaimUserTaskRequest(_message.Message):
    __slots__ = ("user_task_key", "assignee", "action")
    USER_TASK_KEY_FIELD_NUMBER: _ClassVar[int]
    ASSIGNEE_FIELD_NUMBER: _ClassVar[int]
    ACTION_FIELD_NUMBER: _ClassVar[int]
    user_task_key: int
    assignee: str
    action: str
    def __init__(self, user_task_key: _Optional[int] = ..., assignee: _Optional[str] = ..., action: _Optional[str] = ...) -> None: ...

class ClaimUserTaskResponse(_message.Message):
    __slots__ = ("positions",)
    POSITIONS_FIELD_NUMBER: _ClassVar[int]
    positions: _containers.RepeatedCompositeFieldContainer[_position_pb2.PositionToken]
    def __init__(self, positions: _Optional[_Iterable[_Union[_position_pb2.PositionToken, _Mapping]]] = ...) -> None: ...

class UpdateUserTaskRequest(_message.Message):
    __slots__ = ("user_task_key", "changes", "action")
    USER_TASK_KEY_FIELD_NUMBER: _ClassVar[int]
    CHANGES_FIELD_NUMBER: _ClassVar[int]
    ACTION_FIELD_NUMBER: _ClassVar[int]
    user_task_key: int
    changes: _gateway_pb2.JobResultCorrections
    action: str
    def __init__(self, user_task_key: _Optional[int] = ..., changes: _Optional[_Union[_gateway_pb2.JobResultCorrections, _Mapping]] = ..., action: _Optional[str] = ...) -> None: ...

class UpdateUserTaskResponse(_message.Message):
    __slots__ = ("positions",)
    POSITIONS_FIELD_NUMBER: _ClassVar[int]
    positions: _containers.RepeatedCompositeFieldContainer[_position_pb2.PositionToken]
    def __init__(self, positions: _Optional[_Iterable[_Union[_position_pb2.PositionToken, _Mapping]]] = ...) -> None: ...

class EvaluateConditionalRequest(_message.Message):
    __slots__ = ("evaluation", "request_id")
    EVALUATION_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    evaluation: _gateway_pb2.EvaluateConditionalRequest
    request_id: str
    def __init__(self, evaluation: _Optional[_Union[_gateway_pb2.EvaluateConditionalRequest, _Mapping]] = ..., request_id: _Optional[str] = ...) -> None: ...

class EvaluateConditionalResponse(_message.Message):
    __slots__ = ("conditional_evaluation_key", "process_instances", "tenant_id", "repeated", "positions")
    CONDITIONAL_EVALUATION_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_INSTANCES_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    REPEATED_FIELD_NUMBER: _ClassVar[int]
    POSITIONS_FIELD_NUMBER: _ClassVar[int]
    conditional_evaluation_key: int
    process_instances: _containers.RepeatedCompositeFieldContainer[_gateway_pb2.ProcessInstanceReference]
    tenant_id: str
    repeated: bool
    positions: _containers.RepeatedCompositeFieldContainer[_position_pb2.PositionToken]
    def __init__(self, conditional_evaluation_key: _Optional[int] = ..., process_instances: _Optional[_Iterable[_Union[_gateway_pb2.ProcessInstanceReference, _Mapping]]] = ..., tenant_id: _Optional[str] = ..., repeated: bool = ..., positions: _Optional[_Iterable[_Union[_position_pb2.PositionToken, _Mapping]]] = ...) -> None: ...

class ActivateAdHocElementsRequest(_message.Message):
    __slots__ = ("ad_hoc_sub_process_instance_key", "elements", "cancel_remaining_instances")
    AD_HOC_SUB_PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    ELEMENTS_FIELD_NUMBER: _ClassVar[int]
    CANCEL_REMAINING_INSTANCES_FIELD_NUMBER: _ClassVar[int]
    ad_hoc_sub_process_instance_key: int
    elements: _containers.RepeatedCompositeFieldContainer[AdHocElement]
    cancel_remaining_instances: bool
    def __init__(self, ad_hoc_sub_process_instance_key: _Optional[int] = ..., elements: _Optional[_Iterable[_Union[AdHocElement, _Mapping]]] = ..., cancel_remaining_instances: bool = ...) -> None: ...

class AdHocElement(_message.Message):
    __slots__ = ("element_id", "variables")
    ELEMENT_ID_FIELD_NUMBER: _ClassVar[int]
    VARIABLES_FIELD_NUMBER: _ClassVar[int]
    element_id: str
    variables: str
    def __init__(self, element_id: _Optional[str] = ..., variables: _Optional[str] = ...) -> None: ...

class ActivateAdHocElementsResponse(_message.Message):
    __slots__ = ("positions",)
    POSITIONS_FIELD_NUMBER: _ClassVar[int]
    positions: _containers.RepeatedCompositeFieldContainer[_position_pb2.PositionToken]
    def __init__(self, positions: _Optional[_Iterable[_Union[_position_pb2.PositionToken, _Mapping]]] = ...) -> None: ...

class UpdateJobRequest(_message.Message):
    __slots__ = ("job_key", "retries", "lease_ms", "operation_reference", "end_backoff", "priority", "job_lease_token")
    JOB_KEY_FIELD_NUMBER: _ClassVar[int]
    RETRIES_FIELD_NUMBER: _ClassVar[int]
    LEASE_MS_FIELD_NUMBER: _ClassVar[int]
    OPERATION_REFERENCE_FIELD_NUMBER: _ClassVar[int]
    END_BACKOFF_FIELD_NUMBER: _ClassVar[int]
    PRIORITY_FIELD_NUMBER: _ClassVar[int]
    JOB_LEASE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    job_key: int
    retries: int
    lease_ms: int
    operation_reference: int
    end_backoff: bool
    priority: int
    job_lease_token: str
    def __init__(self, job_key: _Optional[int] = ..., retries: _Optional[int] = ..., lease_ms: _Optional[int] = ..., operation_reference: _Optional[int] = ..., end_backoff: bool = ..., priority: _Optional[int] = ..., job_lease_token: _Optional[str] = ...) -> None: ...

class UpdateJobResponse(_message.Message):
    __slots__ = ("positions",)
    POSITIONS_FIELD_NUMBER: _ClassVar[int]
    positions: _containers.RepeatedCompositeFieldContainer[_position_pb2.PositionToken]
    def __init__(self, positions: _Optional[_Iterable[_Union[_position_pb2.PositionToken, _Mapping]]] = ...) -> None: ...

class PinClockRequest(_message.Message):
    __slots__ = ("time_ms",)
    TIME_MS_FIELD_NUMBER: _ClassVar[int]
    time_ms: int
    def __init__(self, time_ms: _Optional[int] = ...) -> None: ...

class PinClockResponse(_message.Message):
    __slots__ = ("time_ms", "positions")
    TIME_MS_FIELD_NUMBER: _ClassVar[int]
    POSITIONS_FIELD_NUMBER: _ClassVar[int]
    time_ms: int
    positions: _containers.RepeatedCompositeFieldContainer[_position_pb2.PositionToken]
    def __init__(self, time_ms: _Optional[int] = ..., positions: _Optional[_Iterable[_Union[_position_pb2.PositionToken, _Mapping]]] = ...) -> None: ...

class AdvanceClockRequest(_message.Message):
    __slots__ = ("duration_ms", "when_idle")
    DURATION_MS_FIELD_NUMBER: _ClassVar[int]
    WHEN_IDLE_FIELD_NUMBER: _ClassVar[int]
    duration_ms: int
    when_idle: IdleWait
    def __init__(self, duration_ms: _Optional[int] = ..., when_idle: _Optional[_Union[IdleWait, _Mapping]] = ...) -> None: ...

class IdleWait(_message.Message):
    __slots__ = ("timeout_ms", "ignored_job_types", "awaited_job_types")
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    IGNORED_JOB_TYPES_FIELD_NUMBER: _ClassVar[int]
    AWAITED_JOB_TYPES_FIELD_NUMBER: _ClassVar[int]
    timeout_ms: int
    ignored_job_types: _containers.RepeatedScalarFieldContainer[str]
    awaited_job_types: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, timeout_ms: _Optional[int] = ..., ignored_job_types: _Optional[_Iterable[str]] = ..., awaited_job_types: _Optional[_Iterable[str]] = ...) -> None: ...

class AdvanceClockResponse(_message.Message):
    __slots__ = ("time_ms", "positions")
    TIME_MS_FIELD_NUMBER: _ClassVar[int]
    POSITIONS_FIELD_NUMBER: _ClassVar[int]
    time_ms: int
    positions: _containers.RepeatedCompositeFieldContainer[_position_pb2.PositionToken]
    def __init__(self, time_ms: _Optional[int] = ..., positions: _Optional[_Iterable[_Union[_position_pb2.PositionToken, _Mapping]]] = ...) -> None: ...

class ResetClockRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class ResetClockResponse(_message.Message):
    __slots__ = ("time_ms", "positions")
    TIME_MS_FIELD_NUMBER: _ClassVar[int]
    POSITIONS_FIELD_NUMBER: _ClassVar[int]
    time_ms: int
    positions: _containers.RepeatedCompositeFieldContainer[_position_pb2.PositionToken]
    def __init__(self, time_ms: _Optional[int] = ..., positions: _Optional[_Iterable[_Union[_position_pb2.PositionToken, _Mapping]]] = ...) -> None: ...
