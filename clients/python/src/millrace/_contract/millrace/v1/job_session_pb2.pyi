from millrace._contract.millrace.v1 import job_stream_pb2 as _job_stream_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class ExchangeWorkRequest(_message.Message):
    __slots__ = ("session", "offset", "messages", "close", "wait_ms")
    SESSION_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    MESSAGES_FIELD_NUMBER: _ClassVar[int]
    CLOSE_FIELD_NUMBER: _ClassVar[int]
    WAIT_MS_FIELD_NUMBER: _ClassVar[int]
    session: str
    offset: int
    messages: _containers.RepeatedCompositeFieldContainer[_job_stream_pb2.WorkRequest]
    close: bool
    wait_ms: int
    def __init__(self, session: _Optional[str] = ..., offset: _Optional[int] = ..., messages: _Optional[_Iterable[_Union[_job_stream_pb2.WorkRequest, _Mapping]]] = ..., close: bool = ..., wait_ms: _Optional[int] = ...) -> None: ...
