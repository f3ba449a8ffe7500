from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Optional as _Optional

DESCRIPTOR: _descriptor.FileDescriptor

class SaveCheckpointRequest(_message.Message):
    __slots__ = ("job_key", "lease_token", "variables", "in_step")
    JOB_KEY_FIELD_NUMBER: _ClassVar[int]
    LEASE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    VARIABLES_FIELD_NUMBER: _ClassVar[int]
    IN_STEP_FIELD_NUMBER: _ClassVar[int]
    job_key: int
    lease_token: str
    variables: str
    in_step: bool
    def __init__(self, job_key: _Optional[int] = ..., lease_token: _Optional[str] = ..., variables: _Optional[str] = ..., in_step: bool = ...) -> None: ...

class SaveCheckpointResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class HandOverJobRequest(_message.Message):
    __slots__ = ("job_key", "lease_token")
    JOB_KEY_FIELD_NUMBER: _ClassVar[int]
    LEASE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    job_key: int
    lease_token: str
    def __init__(self, job_key: _Optional[int] = ..., lease_token: _Optional[str] = ...) -> None: ...

class HandOverJobResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...
