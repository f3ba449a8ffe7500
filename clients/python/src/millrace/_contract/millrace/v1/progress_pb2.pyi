from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class LogLevel(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    LOG_LEVEL_UNSPECIFIED: _ClassVar[LogLevel]
    LOG_LEVEL_INFO: _ClassVar[LogLevel]
    LOG_LEVEL_WARN: _ClassVar[LogLevel]
    LOG_LEVEL_ERROR: _ClassVar[LogLevel]
LOG_LEVEL_UNSPECIFIED: LogLevel
LOG_LEVEL_INFO: LogLevel
LOG_LEVEL_WARN: LogLevel
LOG_LEVEL_ERROR: LogLevel

class ReportProgressRequest(_message.Message):
    __slots__ = ("job_key", "lease_token", "progress", "lines", "dropped_lines", "offset")
    JOB_KEY_FIELD_NUMBER: _ClassVar[int]
    LEASE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    PROGRESS_FIELD_NUMBER: _ClassVar[int]
    LINES_FIELD_NUMBER: _ClassVar[int]
    DROPPED_LINES_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    job_key: int
    lease_token: str
    progress: JobProgress
    lines: _containers.RepeatedCompositeFieldContainer[LogLine]
    dropped_lines: int
    offset: int
    def __init__(self, job_key: _Optional[int] = ..., lease_token: _Optional[str] = ..., progress: _Optional[_Union[JobProgress, _Mapping]] = ..., lines: _Optional[_Iterable[_Union[LogLine, _Mapping]]] = ..., dropped_lines: _Optional[int] = ..., offset: _Optional[int] = ...) -> None: ...

class ReportProgressResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class JobProgress(_message.Message):
    __slots__ = ("done", "total", "message")
    DONE_FIELD_NUMBER: _ClassVar[int]
    TOTAL_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    done: int
    total: int
    message: str
    def __init__(self, done: _Optional[int] = ..., total: _Optional[int] = ..., message: _Optional[str] = ...) -> None: ...

class LogLine(_message.Message):
    __slots__ = ("level", "message", "age_ms")
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    AGE_MS_FIELD_NUMBER: _ClassVar[int]
    level: LogLevel
    message: str
    age_ms: int
    def __init__(self, level: _Optional[_Union[LogLevel, str]] = ..., message: _Optional[str] = ..., age_ms: _Optional[int] = ...) -> None: ...

class EmitOutputRequest(_message.Message):
    __slots__ = ("job_key", "lease_token", "offset", "outputs")
    JOB_KEY_FIELD_NUMBER: _ClassVar[int]
    LEASE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    OUTPUTS_FIELD_NUMBER: _ClassVar[int]
    job_key: int
    lease_token: str
    offset: int
    outputs: _containers.RepeatedCompositeFieldContainer[EmittedOutput]
    def __init__(self, job_key: _Optional[int] = ..., lease_token: _Optional[str] = ..., offset: _Optional[int] = ..., outputs: _Optional[_Iterable[_Union[EmittedOutput, _Mapping]]] = ...) -> None: ...

class EmitOutputResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class EmittedOutput(_message.Message):
    __slots__ = ("name", "data", "step", "repetition")
    NAME_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    STEP_FIELD_NUMBER: _ClassVar[int]
    REPETITION_FIELD_NUMBER: _ClassVar[int]
    name: str
    data: str
    step: str
    repetition: int
    def __init__(self, name: _Optional[str] = ..., data: _Optional[str] = ..., step: _Optional[str] = ..., repetition: _Optional[int] = ...) -> None: ...
