from millrace._contract.millrace.v1 import searches_pb2 as _searches_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class BatchType(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    BATCH_TYPE_UNSPECIFIED: _ClassVar[BatchType]
    BATCH_TYPE_CANCEL_PROCESS_INSTANCE: _ClassVar[BatchType]
    BATCH_TYPE_RESOLVE_INCIDENT: _ClassVar[BatchType]
    BATCH_TYPE_MIGRATE_PROCESS_INSTANCE: _ClassVar[BatchType]
    BATCH_TYPE_MODIFY_PROCESS_INSTANCE: _ClassVar[BatchType]
    BATCH_TYPE_ADD_VARIABLE: _ClassVar[BatchType]
    BATCH_TYPE_DELETE_PROCESS_INSTANCE: _ClassVar[BatchType]
    BATCH_TYPE_SUSPEND_PROCESS_INSTANCE: _ClassVar[BatchType]
    BATCH_TYPE_RESUME_PROCESS_INSTANCE: _ClassVar[BatchType]

class BatchOperationState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    BATCH_OPERATION_STATE_UNSPECIFIED: _ClassVar[BatchOperationState]
    BATCH_OPERATION_STATE_CREATED: _ClassVar[BatchOperationState]
    BATCH_OPERATION_STATE_ACTIVE: _ClassVar[BatchOperationState]
    BATCH_OPERATION_STATE_SUSPENDED: _ClassVar[BatchOperationState]
    BATCH_OPERATION_STATE_CANCELED: _ClassVar[BatchOperationState]
    BATCH_OPERATION_STATE_COMPLETED: _ClassVar[BatchOperationState]

class BatchItemState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    BATCH_ITEM_STATE_UNSPECIFIED: _ClassVar[BatchItemState]
    BATCH_ITEM_STATE_ACTIVE: _ClassVar[BatchItemState]
    BATCH_ITEM_STATE_COMPLETED: _ClassVar[BatchItemState]
    BATCH_ITEM_STATE_FAILED: _ClassVar[BatchItemState]
    BATCH_ITEM_STATE_CANCELED: _ClassVar[BatchItemState]
BATCH_TYPE_UNSPECIFIED: BatchType
BATCH_TYPE_CANCEL_PROCESS_INSTANCE: BatchType
BATCH_TYPE_RESOLVE_INCIDENT: BatchType
BATCH_TYPE_MIGRATE_PROCESS_INSTANCE: BatchType
BATCH_TYPE_MODIFY_PROCESS_INSTANCE: BatchType
BATCH_TYPE_ADD_VARIABLE: BatchType
BATCH_TYPE_DELETE_PROCESS_INSTANCE: BatchType
BATCH_TYPE_SUSPEND_PROCESS_INSTANCE: BatchType
BATCH_TYPE_RESUME_PROCESS_INSTANCE: BatchType
BATCH_OPERATION_STATE_UNSPECIFIED: BatchOperationState
BATCH_OPERATION_STATE_CREATED: BatchOperationState
BATCH_OPERATION_STATE_ACTIVE: BatchOperationState
BATCH_OPERATION_STATE_SUSPENDED: BatchOperationState
BATCH_OPERATION_STATE_CANCELED: BatchOperationState
BATCH_OPERATION_STATE_COMPLETED: BatchOperationState
BATCH_ITEM_STATE_UNSPECIFIED: BatchItemState
BATCH_ITEM_STATE_ACTIVE: BatchItemState
BATCH_ITEM_STATE_COMPLETED: BatchItemState
BATCH_ITEM_STATE_FAILED: BatchItemState
BATCH_ITEM_STATE_CANCELED: BatchItemState

class ElementMapping(_message.Message):
    __slots__ = ("source_element_id", "target_element_id")
    SOURCE_ELEMENT_ID_FIELD_NUMBER: _ClassVar[int]
    TARGET_ELEMENT_ID_FIELD_NUMBER: _ClassVar[int]
    source_element_id: str
    target_element_id: str
    def __init__(self, source_element_id: _Optional[str] = ..., target_element_id: _Optional[str] = ...) -> None: ...

class CreateBatchOperationRequest(_message.Message):
    __slots__ = ("type", "instances", "incidents", "limit", "is_preview", "rate", "retries", "target_process_definition_key", "mapping_instructions", "move_instructions", "variables", "check_joins", "check_compensation")
    TYPE_FIELD_NUMBER: _ClassVar[int]
    INSTANCES_FIELD_NUMBER: _ClassVar[int]
    INCIDENTS_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    IS_PREVIEW_FIELD_NUMBER: _ClassVar[int]
    RATE_FIELD_NUMBER: _ClassVar[int]
    RETRIES_FIELD_NUMBER: _ClassVar[int]
    TARGET_PROCESS_DEFINITION_KEY_FIELD_NUMBER: _ClassVar[int]
    MAPPING_INSTRUCTIONS_FIELD_NUMBER: _ClassVar[int]
    MOVE_INSTRUCTIONS_FIELD_NUMBER: _ClassVar[int]
    VARIABLES_FIELD_NUMBER: _ClassVar[int]
    CHECK_JOINS_FIELD_NUMBER: _ClassVar[int]
    CHECK_COMPENSATION_FIELD_NUMBER: _ClassVar[int]
    type: BatchType
    instances: _searches_pb2.ProcessInstanceFilter
    incidents: _searches_pb2.IncidentFilter
    limit: int
    is_preview: bool
    rate: int
    retries: int
    target_process_definition_key: int
    mapping_instructions: _containers.RepeatedCompositeFieldContainer[ElementMapping]
    move_instructions: _containers.RepeatedCompositeFieldContainer[ElementMapping]
    variables: str
    check_joins: bool
    check_compensation: bool
    def __init__(self, type: _Optional[_Union[BatchType, str]] = ..., instances: _Optional[_Union[_searches_pb2.ProcessInstanceFilter, _Mapping]] = ..., incidents: _Optional[_Union[_searches_pb2.IncidentFilter, _Mapping]] = ..., limit: _Optional[int] = ..., is_preview: bool = ..., rate: _Optional[int] = ..., retries: _Optional[int] = ..., target_process_definition_key: _Optional[int] = ..., mapping_instructions: _Optional[_Iterable[_Union[ElementMapping, _Mapping]]] = ..., move_instructions: _Optional[_Iterable[_Union[ElementMapping, _Mapping]]] = ..., variables: _Optional[str] = ..., check_joins: bool = ..., check_compensation: bool = ...) -> None: ...

class CreateBatchOperationResponse(_message.Message):
    __slots__ = ("batch_operation_key", "total")
    BATCH_OPERATION_KEY_FIELD_NUMBER: _ClassVar[int]
    TOTAL_FIELD_NUMBER: _ClassVar[int]
    batch_operation_key: int
    total: int
    def __init__(self, batch_operation_key: _Optional[int] = ..., total: _Optional[int] = ...) -> None: ...

class GetBatchOperationRequest(_message.Message):
    __slots__ = ("batch_operation_key",)
    BATCH_OPERATION_KEY_FIELD_NUMBER: _ClassVar[int]
    batch_operation_key: int
    def __init__(self, batch_operation_key: _Optional[int] = ...) -> None: ...

class GetBatchOperationResponse(_message.Message):
    __slots__ = ("batch_operation",)
    BATCH_OPERATION_FIELD_NUMBER: _ClassVar[int]
    batch_operation: BatchOperationInfo
    def __init__(self, batch_operation: _Optional[_Union[BatchOperationInfo, _Mapping]] = ...) -> None: ...

class CancelBatchOperationRequest(_message.Message):
    __slots__ = ("batch_operation_key",)
    BATCH_OPERATION_KEY_FIELD_NUMBER: _ClassVar[int]
    batch_operation_key: int
    def __init__(self, batch_operation_key: _Optional[int] = ...) -> None: ...

class CancelBatchOperationResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class SuspendBatchOperationRequest(_message.Message):
    __slots__ = ("batch_operation_key",)
    BATCH_OPERATION_KEY_FIELD_NUMBER: _ClassVar[int]
    batch_operation_key: int
    def __init__(self, batch_operation_key: _Optional[int] = ...) -> None: ...

class SuspendBatchOperationResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class ResumeBatchOperationRequest(_message.Message):
    __slots__ = ("batch_operation_key",)
    BATCH_OPERATION_KEY_FIELD_NUMBER: _ClassVar[int]
    batch_operation_key: int
    def __init__(self, batch_operation_key: _Optional[int] = ...) -> None: ...

class ResumeBatchOperationResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class BatchOperationInfo(_message.Message):
    __slots__ = ("batch_operation_key", "batch_operation_type", "state", "start_date_ms", "end_date_ms", "actor_id", "operations_total_count", "operations_completed_count", "operations_failed_count")
    BATCH_OPERATION_KEY_FIELD_NUMBER: _ClassVar[int]
    BATCH_OPERATION_TYPE_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    START_DATE_MS_FIELD_NUMBER: _ClassVar[int]
    END_DATE_MS_FIELD_NUMBER: _ClassVar[int]
    ACTOR_ID_FIELD_NUMBER: _ClassVar[int]
    OPERATIONS_TOTAL_COUNT_FIELD_NUMBER: _ClassVar[int]
    OPERATIONS_COMPLETED_COUNT_FIELD_NUMBER: _ClassVar[int]
    OPERATIONS_FAILED_COUNT_FIELD_NUMBER: _ClassVar[int]
    batch_operation_key: int
    batch_operation_type: BatchType
    state: BatchOperationState
    start_date_ms: int
    end_date_ms: int
    actor_id: str
    operations_total_count: int
    operations_completed_count: int
    operations_failed_count: int
    def __init__(self, batch_operation_key: _Optional[int] = ..., batch_operation_type: _Optional[_Union[BatchType, str]] = ..., state: _Optional[_Union[BatchOperationState, str]] = ..., start_date_ms: _Optional[int] = ..., end_date_ms: _Optional[int] = ..., actor_id: _Optional[str] = ..., operations_total_count: _Optional[int] = ..., operations_completed_count: _Optional[int] = ..., operations_failed_count: _Optional[int] = ...) -> None: ...

class BatchOperationFilter(_message.Message):
    __slots__ = ("state", "conditions")
    STATE_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    state: BatchOperationState
    conditions: str
    def __init__(self, state: _Optional[_Union[BatchOperationState, str]] = ..., conditions: _Optional[str] = ...) -> None: ...

class SearchBatchOperationsRequest(_message.Message):
    __slots__ = ("filter", "sort", "page_size", "page_token")
    FILTER_FIELD_NUMBER: _ClassVar[int]
    SORT_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    filter: BatchOperationFilter
    sort: _containers.RepeatedCompositeFieldContainer[_searches_pb2.SortField]
    page_size: int
    page_token: str
    def __init__(self, filter: _Optional[_Union[BatchOperationFilter, _Mapping]] = ..., sort: _Optional[_Iterable[_Union[_searches_pb2.SortField, _Mapping]]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class SearchBatchOperationsResponse(_message.Message):
    __slots__ = ("items", "next_page_token", "total_items", "has_more_total_items")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    HAS_MORE_TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[BatchOperationInfo]
    next_page_token: str
    total_items: int
    has_more_total_items: bool
    def __init__(self, items: _Optional[_Iterable[_Union[BatchOperationInfo, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., total_items: _Optional[int] = ..., has_more_total_items: bool = ...) -> None: ...

class BatchItemInfo(_message.Message):
    __slots__ = ("batch_operation_key", "item_key", "process_instance_key", "state", "processed_date_ms", "error_message")
    BATCH_OPERATION_KEY_FIELD_NUMBER: _ClassVar[int]
    ITEM_KEY_FIELD_NUMBER: _ClassVar[int]
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    PROCESSED_DATE_MS_FIELD_NUMBER: _ClassVar[int]
    ERROR_MESSAGE_FIELD_NUMBER: _ClassVar[int]
    batch_operation_key: int
    item_key: int
    process_instance_key: int
    state: BatchItemState
    processed_date_ms: int
    error_message: str
    def __init__(self, batch_operation_key: _Optional[int] = ..., item_key: _Optional[int] = ..., process_instance_key: _Optional[int] = ..., state: _Optional[_Union[BatchItemState, str]] = ..., processed_date_ms: _Optional[int] = ..., error_message: _Optional[str] = ...) -> None: ...

class BatchItemFilter(_message.Message):
    __slots__ = ("batch_operation_key", "state", "conditions")
    BATCH_OPERATION_KEY_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    batch_operation_key: int
    state: BatchItemState
    conditions: str
    def __init__(self, batch_operation_key: _Optional[int] = ..., state: _Optional[_Union[BatchItemState, str]] = ..., conditions: _Optional[str] = ...) -> None: ...

class SearchBatchOperationItemsRequest(_message.Message):
    __slots__ = ("filter", "sort", "page_size", "page_token")
    FILTER_FIELD_NUMBER: _ClassVar[int]
    SORT_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    filter: BatchItemFilter
    sort: _containers.RepeatedCompositeFieldContainer[_searches_pb2.SortField]
    page_size: int
    page_token: str
    def __init__(self, filter: _Optional[_Union[BatchItemFilter, _Mapping]] = ..., sort: _Optional[_Iterable[_Union[_searches_pb2.SortField, _Mapping]]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class SearchBatchOperationItemsResponse(_message.Message):
    __slots__ = ("items", "next_page_token", "total_items", "has_more_total_items")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    HAS_MORE_TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[BatchItemInfo]
    next_page_token: str
    total_items: int
    has_more_total_items: bool
    def __init__(self, items: _Optional[_Iterable[_Union[BatchItemInfo, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., total_items: _Optional[int] = ..., has_more_total_items: bool = ...) -> None: ...
