from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class StreamedMethod(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    STREAMED_METHOD_UNSPECIFIED: _ClassVar[StreamedMethod]
    STREAMED_METHOD_CREATE_PROCESS_INSTANCE: _ClassVar[StreamedMethod]
    STREAMED_METHOD_PUBLISH_MESSAGE: _ClassVar[StreamedMethod]
    STREAMED_METHOD_COMPLETE_JOB: _ClassVar[StreamedMethod]
    STREAMED_METHOD_V1_CREATE_PROCESS_INSTANCE: _ClassVar[StreamedMethod]
    STREAMED_METHOD_V1_CREATE_PROCESS_INSTANCES: _ClassVar[StreamedMethod]
    STREAMED_METHOD_V1_PUBLISH_MESSAGE: _ClassVar[StreamedMethod]
    STREAMED_METHOD_V1_ENQUEUE_JOB: _ClassVar[StreamedMethod]
    STREAMED_METHOD_V1_ENQUEUE_JOBS: _ClassVar[StreamedMethod]
    STREAMED_METHOD_WRITE_JOURNAL: _ClassVar[StreamedMethod]
    STREAMED_METHOD_REPORT_PROGRESS: _ClassVar[StreamedMethod]
    STREAMED_METHOD_GET_RUN: _ClassVar[StreamedMethod]
STREAMED_METHOD_UNSPECIFIED: StreamedMethod
STREAMED_METHOD_CREATE_PROCESS_INSTANCE: StreamedMethod
STREAMED_METHOD_PUBLISH_MESSAGE: StreamedMethod
STREAMED_METHOD_COMPLETE_JOB: StreamedMethod
STREAMED_METHOD_V1_CREATE_PROCESS_INSTANCE: StreamedMethod
STREAMED_METHOD_V1_CREATE_PROCESS_INSTANCES: StreamedMethod
STREAMED_METHOD_V1_PUBLISH_MESSAGE: StreamedMethod
STREAMED_METHOD_V1_ENQUEUE_JOB: StreamedMethod
STREAMED_METHOD_V1_ENQUEUE_JOBS: StreamedMethod
STREAMED_METHOD_WRITE_JOURNAL: StreamedMethod
STREAMED_METHOD_REPORT_PROGRESS: StreamedMethod
STREAMED_METHOD_GET_RUN: StreamedMethod

class StreamCommandsRequest(_message.Message):
    __slots__ = ("commands",)
    COMMANDS_FIELD_NUMBER: _ClassVar[int]
    commands: _containers.RepeatedCompositeFieldContainer[StreamedCommand]
    def __init__(self, commands: _Optional[_Iterable[_Union[StreamedCommand, _Mapping]]] = ...) -> None: ...

class StreamCommandsResponse(_message.Message):
    __slots__ = ("answers", "closing")
    ANSWERS_FIELD_NUMBER: _ClassVar[int]
    CLOSING_FIELD_NUMBER: _ClassVar[int]
    answers: _containers.RepeatedCompositeFieldContainer[StreamedAnswer]
    closing: bool
    def __init__(self, answers: _Optional[_Iterable[_Union[StreamedAnswer, _Mapping]]] = ..., closing: bool = ...) -> None: ...

class StreamedCommand(_message.Message):
    __slots__ = ("id", "method", "request")
    ID_FIELD_NUMBER: _ClassVar[int]
    METHOD_FIELD_NUMBER: _ClassVar[int]
    REQUEST_FIELD_NUMBER: _ClassVar[int]
    id: int
    method: StreamedMethod
    request: bytes
    def __init__(self, id: _Optional[int] = ..., method: _Optional[_Union[StreamedMethod, str]] = ..., request: _Optional[bytes] = ...) -> None: ...

class StreamedAnswer(_message.Message):
    __slots__ = ("id", "code", "message", "response", "trailer_name", "trailer_value", "status_details")
    ID_FIELD_NUMBER: _ClassVar[int]
    CODE_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    RESPONSE_FIELD_NUMBER: _ClassVar[int]
    TRAILER_NAME_FIELD_NUMBER: _ClassVar[int]
    TRAILER_VALUE_FIELD_NUMBER: _ClassVar[int]
    STATUS_DETAILS_FIELD_NUMBER: _ClassVar[int]
    id: int
    code: int
    message: str
    response: bytes
    trailer_name: str
    trailer_value: str
    status_details: bytes
    def __init__(self, id: _Optional[int] = ..., code: _Optional[int] = ..., message: _Optional[str] = ..., response: _Optional[bytes] = ..., trailer_name: _Optional[str] = ..., trailer_value: _Optional[str] = ..., status_details: _Optional[bytes] = ...) -> None: ...
