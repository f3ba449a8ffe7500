from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class RemovePartitionsRequest(_message.Message):
    __slots__ = ("partition_count", "dry_run", "drop_history", "allow_signals")
    PARTITION_COUNT_FIELD_NUMBER: _ClassVar[int]
    DRY_RUN_FIELD_NUMBER: _ClassVar[int]
    DROP_HISTORY_FIELD_NUMBER: _ClassVar[int]
    ALLOW_SIGNALS_FIELD_NUMBER: _ClassVar[int]
    partition_count: int
    dry_run: bool
    drop_history: bool
    allow_signals: bool
    def __init__(self, partition_count: _Optional[int] = ..., dry_run: bool = ..., drop_history: bool = ..., allow_signals: bool = ...) -> None: ...

class RemovePartitionsResponse(_message.Message):
    __slots__ = ("removal",)
    REMOVAL_FIELD_NUMBER: _ClassVar[int]
    removal: PartitionRemoval
    def __init__(self, removal: _Optional[_Union[PartitionRemoval, _Mapping]] = ...) -> None: ...

class GetPartitionRemovalRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class GetPartitionRemovalResponse(_message.Message):
    __slots__ = ("removal",)
    REMOVAL_FIELD_NUMBER: _ClassVar[int]
    removal: PartitionRemoval
    def __init__(self, removal: _Optional[_Union[PartitionRemoval, _Mapping]] = ...) -> None: ...

class PartitionRemoval(_message.Message):
    __slots__ = ("partition_count", "previous_count", "instances", "messages", "drained", "blocked", "waits", "unmovable")
    PARTITION_COUNT_FIELD_NUMBER: _ClassVar[int]
    PREVIOUS_COUNT_FIELD_NUMBER: _ClassVar[int]
    INSTANCES_FIELD_NUMBER: _ClassVar[int]
    MESSAGES_FIELD_NUMBER: _ClassVar[int]
    DRAINED_FIELD_NUMBER: _ClassVar[int]
    BLOCKED_FIELD_NUMBER: _ClassVar[int]
    WAITS_FIELD_NUMBER: _ClassVar[int]
    UNMOVABLE_FIELD_NUMBER: _ClassVar[int]
    partition_count: int
    previous_count: int
    instances: int
    messages: int
    drained: bool
    blocked: bool
    waits: _containers.RepeatedScalarFieldContainer[str]
    unmovable: _containers.RepeatedCompositeFieldContainer[UnmovableInstance]
    def __init__(self, partition_count: _Optional[int] = ..., previous_count: _Optional[int] = ..., instances: _Optional[int] = ..., messages: _Optional[int] = ..., drained: bool = ..., blocked: bool = ..., waits: _Optional[_Iterable[str]] = ..., unmovable: _Optional[_Iterable[_Union[UnmovableInstance, _Mapping]]] = ...) -> None: ...

class UnmovableInstance(_message.Message):
    __slots__ = ("process_instance_key", "reason")
    PROCESS_INSTANCE_KEY_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    process_instance_key: int
    reason: str
    def __init__(self, process_instance_key: _Optional[int] = ..., reason: _Optional[str] = ...) -> None: ...
