from millrace._contract.millrace.v1 import position_pb2 as _position_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class ExporterState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    EXPORTER_STATE_UNSPECIFIED: _ClassVar[ExporterState]
    EXPORTER_STATE_STARTING: _ClassVar[ExporterState]
    EXPORTER_STATE_RUNNING: _ClassVar[ExporterState]
    EXPORTER_STATE_FAILING: _ClassVar[ExporterState]
    EXPORTER_STATE_PAUSED: _ClassVar[ExporterState]

class ReplicaRole(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    REPLICA_ROLE_UNSPECIFIED: _ClassVar[ReplicaRole]
    REPLICA_ROLE_LEADER: _ClassVar[ReplicaRole]
    REPLICA_ROLE_FOLLOWER: _ClassVar[ReplicaRole]
    REPLICA_ROLE_CANDIDATE: _ClassVar[ReplicaRole]
    REPLICA_ROLE_LEARNER: _ClassVar[ReplicaRole]
    REPLICA_ROLE_INACTIVE: _ClassVar[ReplicaRole]

class ReplicaHealth(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    REPLICA_HEALTH_UNSPECIFIED: _ClassVar[ReplicaHealth]
    REPLICA_HEALTH_HEALTHY: _ClassVar[ReplicaHealth]
    REPLICA_HEALTH_UNHEALTHY: _ClassVar[ReplicaHealth]
    REPLICA_HEALTH_DEAD: _ClassVar[ReplicaHealth]
EXPORTER_STATE_UNSPECIFIED: ExporterState
EXPORTER_STATE_STARTING: ExporterState
EXPORTER_STATE_RUNNING: ExporterState
EXPORTER_STATE_FAILING: ExporterState
EXPORTER_STATE_PAUSED: ExporterState
REPLICA_ROLE_UNSPECIFIED: ReplicaRole
REPLICA_ROLE_LEADER: ReplicaRole
REPLICA_ROLE_FOLLOWER: ReplicaRole
REPLICA_ROLE_CANDIDATE: ReplicaRole
REPLICA_ROLE_LEARNER: ReplicaRole
REPLICA_ROLE_INACTIVE: ReplicaRole
REPLICA_HEALTH_UNSPECIFIED: ReplicaHealth
REPLICA_HEALTH_HEALTHY: ReplicaHealth
REPLICA_HEALTH_UNHEALTHY: ReplicaHealth
REPLICA_HEALTH_DEAD: ReplicaHealth

class GetTopologyRequest(_message.Message):
    __slots__ = ("after",)
    AFTER_FIELD_NUMBER: _ClassVar[int]
    after: _containers.RepeatedCompositeFieldContainer[_position_pb2.PositionToken]
    def __init__(self, after: _Optional[_Iterable[_Union[_position_pb2.PositionToken, _Mapping]]] = ...) -> None: ...

class GetTopologyResponse(_message.Message):
    __slots__ = ("cluster_id", "node_id", "cluster_size", "partition_count", "replication_factor", "brokers", "version", "rest_address", "message_move", "zone_risks", "archive", "feature_level", "builds")
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_SIZE_FIELD_NUMBER: _ClassVar[int]
    PARTITION_COUNT_FIELD_NUMBER: _ClassVar[int]
    REPLICATION_FACTOR_FIELD_NUMBER: _ClassVar[int]
    BROKERS_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    REST_ADDRESS_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_MOVE_FIELD_NUMBER: _ClassVar[int]
    ZONE_RISKS_FIELD_NUMBER: _ClassVar[int]
    ARCHIVE_FIELD_NUMBER: _ClassVar[int]
    FEATURE_LEVEL_FIELD_NUMBER: _ClassVar[int]
    BUILDS_FIELD_NUMBER: _ClassVar[int]
    cluster_id: int
    node_id: int
    cluster_size: int
    partition_count: int
    replication_factor: int
    brokers: _containers.RepeatedCompositeFieldContainer[Broker]
    version: str
    rest_address: str
    message_move: MessageMove
    zone_risks: _containers.RepeatedCompositeFieldContainer[ZoneRisk]
    archive: _containers.RepeatedCompositeFieldContainer[ArchiveHealth]
    feature_level: int
    builds: _containers.RepeatedCompositeFieldContainer[MemberBuild]
    def __init__(self, cluster_id: _Optional[int] = ..., node_id: _Optional[int] = ..., cluster_size: _Optional[int] = ..., partition_count: _Optional[int] = ..., replication_factor: _Optional[int] = ..., brokers: _Optional[_Iterable[_Union[Broker, _Mapping]]] = ..., version: _Optional[str] = ..., rest_address: _Optional[str] = ..., message_move: _Optional[_Union[MessageMove, _Mapping]] = ..., zone_risks: _Optional[_Iterable[_Union[ZoneRisk, _Mapping]]] = ..., archive: _Optional[_Iterable[_Union[ArchiveHealth, _Mapping]]] = ..., feature_level: _Optional[int] = ..., builds: _Optional[_Iterable[_Union[MemberBuild, _Mapping]]] = ...) -> None: ...

class MemberBuild(_message.Message):
    __slots__ = ("member", "build", "level_min", "level_max", "alive")
    MEMBER_FIELD_NUMBER: _ClassVar[int]
    BUILD_FIELD_NUMBER: _ClassVar[int]
    LEVEL_MIN_FIELD_NUMBER: _ClassVar[int]
    LEVEL_MAX_FIELD_NUMBER: _ClassVar[int]
    ALIVE_FIELD_NUMBER: _ClassVar[int]
    member: str
    build: str
    level_min: int
    level_max: int
    alive: bool
    def __init__(self, member: _Optional[str] = ..., build: _Optional[str] = ..., level_min: _Optional[int] = ..., level_max: _Optional[int] = ..., alive: bool = ...) -> None: ...

class FinalizeUpgradeRequest(_message.Message):
    __slots__ = ("level", "dry_run")
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    DRY_RUN_FIELD_NUMBER: _ClassVar[int]
    level: int
    dry_run: bool
    def __init__(self, level: _Optional[int] = ..., dry_run: bool = ...) -> None: ...

class FinalizeUpgradeResponse(_message.Message):
    __slots__ = ("previous_level", "level")
    PREVIOUS_LEVEL_FIELD_NUMBER: _ClassVar[int]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    previous_level: int
    level: int
    def __init__(self, previous_level: _Optional[int] = ..., level: _Optional[int] = ...) -> None: ...

class MessageMove(_message.Message):
    __slots__ = ("partition_count", "senders", "done")
    PARTITION_COUNT_FIELD_NUMBER: _ClassVar[int]
    SENDERS_FIELD_NUMBER: _ClassVar[int]
    DONE_FIELD_NUMBER: _ClassVar[int]
    partition_count: int
    senders: int
    done: int
    def __init__(self, partition_count: _Optional[int] = ..., senders: _Optional[int] = ..., done: _Optional[int] = ...) -> None: ...

class ZoneRisk(_message.Message):
    __slots__ = ("zone", "partition_ids", "is_avoidable")
    ZONE_FIELD_NUMBER: _ClassVar[int]
    PARTITION_IDS_FIELD_NUMBER: _ClassVar[int]
    IS_AVOIDABLE_FIELD_NUMBER: _ClassVar[int]
    zone: str
    partition_ids: _containers.RepeatedScalarFieldContainer[int]
    is_avoidable: bool
    def __init__(self, zone: _Optional[str] = ..., partition_ids: _Optional[_Iterable[int]] = ..., is_avoidable: bool = ...) -> None: ...

class Broker(_message.Message):
    __slots__ = ("node_id", "gateway_address", "internal_address", "version", "alive", "replicas", "exporters", "clock_problem", "zone", "is_witness")
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    GATEWAY_ADDRESS_FIELD_NUMBER: _ClassVar[int]
    INTERNAL_ADDRESS_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    ALIVE_FIELD_NUMBER: _ClassVar[int]
    REPLICAS_FIELD_NUMBER: _ClassVar[int]
    EXPORTERS_FIELD_NUMBER: _ClassVar[int]
    CLOCK_PROBLEM_FIELD_NUMBER: _ClassVar[int]
    ZONE_FIELD_NUMBER: _ClassVar[int]
    IS_WITNESS_FIELD_NUMBER: _ClassVar[int]
    node_id: int
    gateway_address: str
    internal_address: str
    version: str
    alive: bool
    replicas: _containers.RepeatedCompositeFieldContainer[PartitionReplica]
    exporters: _containers.RepeatedCompositeFieldContainer[ExporterHealth]
    clock_problem: str
    zone: str
    is_witness: bool
    def __init__(self, node_id: _Optional[int] = ..., gateway_address: _Optional[str] = ..., internal_address: _Optional[str] = ..., version: _Optional[str] = ..., alive: bool = ..., replicas: _Optional[_Iterable[_Union[PartitionReplica, _Mapping]]] = ..., exporters: _Optional[_Iterable[_Union[ExporterHealth, _Mapping]]] = ..., clock_problem: _Optional[str] = ..., zone: _Optional[str] = ..., is_witness: bool = ...) -> None: ...

class ExporterHealth(_message.Message):
    __slots__ = ("name", "state", "reason", "failing_ms", "dead_letters")
    NAME_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    FAILING_MS_FIELD_NUMBER: _ClassVar[int]
    DEAD_LETTERS_FIELD_NUMBER: _ClassVar[int]
    name: str
    state: ExporterState
    reason: str
    failing_ms: int
    dead_letters: int
    def __init__(self, name: _Optional[str] = ..., state: _Optional[_Union[ExporterState, str]] = ..., reason: _Optional[str] = ..., failing_ms: _Optional[int] = ..., dead_letters: _Optional[int] = ...) -> None: ...

class PartitionReplica(_message.Message):
    __slots__ = ("partition_id", "role", "health", "term", "committed_position", "processed_position", "exported_position", "snapshot_position", "first_position", "exporters", "health_reason", "behind_records", "paused")
    PARTITION_ID_FIELD_NUMBER: _ClassVar[int]
    ROLE_FIELD_NUMBER: _ClassVar[int]
    HEALTH_FIELD_NUMBER: _ClassVar[int]
    TERM_FIELD_NUMBER: _ClassVar[int]
    COMMITTED_POSITION_FIELD_NUMBER: _ClassVar[int]
    PROCESSED_POSITION_FIELD_NUMBER: _ClassVar[int]
    EXPORTED_POSITION_FIELD_NUMBER: _ClassVar[int]
    SNAPSHOT_POSITION_FIELD_NUMBER: _ClassVar[int]
    FIRST_POSITION_FIELD_NUMBER: _ClassVar[int]
    EXPORTERS_FIELD_NUMBER: _ClassVar[int]
    HEALTH_REASON_FIELD_NUMBER: _ClassVar[int]
    BEHIND_RECORDS_FIELD_NUMBER: _ClassVar[int]
    PAUSED_FIELD_NUMBER: _ClassVar[int]
    partition_id: int
    role: ReplicaRole
    health: ReplicaHealth
    term: int
    committed_position: int
    processed_position: int
    exported_position: int
    snapshot_position: int
    first_position: int
    exporters: _containers.RepeatedCompositeFieldContainer[ExporterPosition]
    health_reason: str
    behind_records: int
    paused: bool
    def __init__(self, partition_id: _Optional[int] = ..., role: _Optional[_Union[ReplicaRole, str]] = ..., health: _Optional[_Union[ReplicaHealth, str]] = ..., term: _Optional[int] = ..., committed_position: _Optional[int] = ..., processed_position: _Optional[int] = ..., exported_position: _Optional[int] = ..., snapshot_position: _Optional[int] = ..., first_position: _Optional[int] = ..., exporters: _Optional[_Iterable[_Union[ExporterPosition, _Mapping]]] = ..., health_reason: _Optional[str] = ..., behind_records: _Optional[int] = ..., paused: bool = ...) -> None: ...

class ExporterPosition(_message.Message):
    __slots__ = ("name", "position")
    NAME_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    name: str
    position: int
    def __init__(self, name: _Optional[str] = ..., position: _Optional[int] = ...) -> None: ...

class ArchiveHealth(_message.Message):
    __slots__ = ("partition_id", "restorable", "age_ms", "base_time_ms", "problem")
    PARTITION_ID_FIELD_NUMBER: _ClassVar[int]
    RESTORABLE_FIELD_NUMBER: _ClassVar[int]
    AGE_MS_FIELD_NUMBER: _ClassVar[int]
    BASE_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    partition_id: int
    restorable: bool
    age_ms: int
    base_time_ms: int
    problem: str
    def __init__(self, partition_id: _Optional[int] = ..., restorable: bool = ..., age_ms: _Optional[int] = ..., base_time_ms: _Optional[int] = ..., problem: _Optional[str] = ...) -> None: ...

class TakeBackupRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class TakeBackupResponse(_message.Message):
    __slots__ = ("time_ms", "bases")
    TIME_MS_FIELD_NUMBER: _ClassVar[int]
    BASES_FIELD_NUMBER: _ClassVar[int]
    time_ms: int
    bases: _containers.RepeatedCompositeFieldContainer[BackupBase]
    def __init__(self, time_ms: _Optional[int] = ..., bases: _Optional[_Iterable[_Union[BackupBase, _Mapping]]] = ...) -> None: ...

class BackupBase(_message.Message):
    __slots__ = ("partition_id", "position", "bytes")
    PARTITION_ID_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    partition_id: int
    position: int
    bytes: int
    def __init__(self, partition_id: _Optional[int] = ..., position: _Optional[int] = ..., bytes: _Optional[int] = ...) -> None: ...

class AddReplicaRequest(_message.Message):
    __slots__ = ("partition_id", "node_id")
    PARTITION_ID_FIELD_NUMBER: _ClassVar[int]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    partition_id: int
    node_id: int
    def __init__(self, partition_id: _Optional[int] = ..., node_id: _Optional[int] = ...) -> None: ...

class AddReplicaResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class RemoveReplicaRequest(_message.Message):
    __slots__ = ("partition_id", "node_id", "staying_min")
    PARTITION_ID_FIELD_NUMBER: _ClassVar[int]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    STAYING_MIN_FIELD_NUMBER: _ClassVar[int]
    partition_id: int
    node_id: int
    staying_min: int
    def __init__(self, partition_id: _Optional[int] = ..., node_id: _Optional[int] = ..., staying_min: _Optional[int] = ...) -> None: ...

class RemoveReplicaResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class AddPartitionsRequest(_message.Message):
    __slots__ = ("partition_count", "dry_run")
    PARTITION_COUNT_FIELD_NUMBER: _ClassVar[int]
    DRY_RUN_FIELD_NUMBER: _ClassVar[int]
    partition_count: int
    dry_run: bool
    def __init__(self, partition_count: _Optional[int] = ..., dry_run: bool = ...) -> None: ...

class AddPartitionsResponse(_message.Message):
    __slots__ = ("added",)
    ADDED_FIELD_NUMBER: _ClassVar[int]
    added: _containers.RepeatedCompositeFieldContainer[AddedPartition]
    def __init__(self, added: _Optional[_Iterable[_Union[AddedPartition, _Mapping]]] = ...) -> None: ...

class AddedPartition(_message.Message):
    __slots__ = ("partition_id", "node_ids")
    PARTITION_ID_FIELD_NUMBER: _ClassVar[int]
    NODE_IDS_FIELD_NUMBER: _ClassVar[int]
    partition_id: int
    node_ids: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, partition_id: _Optional[int] = ..., node_ids: _Optional[_Iterable[int]] = ...) -> None: ...

class BalanceReplicasRequest(_message.Message):
    __slots__ = ("replicas", "without_node_ids", "dry_run")
    REPLICAS_FIELD_NUMBER: _ClassVar[int]
    WITHOUT_NODE_IDS_FIELD_NUMBER: _ClassVar[int]
    DRY_RUN_FIELD_NUMBER: _ClassVar[int]
    replicas: int
    without_node_ids: _containers.RepeatedScalarFieldContainer[int]
    dry_run: bool
    def __init__(self, replicas: _Optional[int] = ..., without_node_ids: _Optional[_Iterable[int]] = ..., dry_run: bool = ...) -> None: ...

class BalanceReplicasResponse(_message.Message):
    __slots__ = ("step", "refusal")
    STEP_FIELD_NUMBER: _ClassVar[int]
    REFUSAL_FIELD_NUMBER: _ClassVar[int]
    step: ReplicaStep
    refusal: str
    def __init__(self, step: _Optional[_Union[ReplicaStep, _Mapping]] = ..., refusal: _Optional[str] = ...) -> None: ...

class ReplicaStep(_message.Message):
    __slots__ = ("number", "count", "removes", "partition_id", "node_id")
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    REMOVES_FIELD_NUMBER: _ClassVar[int]
    PARTITION_ID_FIELD_NUMBER: _ClassVar[int]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    number: int
    count: int
    removes: bool
    partition_id: int
    node_id: int
    def __init__(self, number: _Optional[int] = ..., count: _Optional[int] = ..., removes: bool = ..., partition_id: _Optional[int] = ..., node_id: _Optional[int] = ...) -> None: ...

class ResumeClusterRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class ResumeClusterResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class GetStateHashRequest(_message.Message):
    __slots__ = ("partition_id", "position", "timeout_ms")
    PARTITION_ID_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    partition_id: int
    position: int
    timeout_ms: int
    def __init__(self, partition_id: _Optional[int] = ..., position: _Optional[int] = ..., timeout_ms: _Optional[int] = ...) -> None: ...

class GetStateHashResponse(_message.Message):
    __slots__ = ("position", "hash", "node_id")
    POSITION_FIELD_NUMBER: _ClassVar[int]
    HASH_FIELD_NUMBER: _ClassVar[int]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    position: _position_pb2.PositionToken
    hash: str
    node_id: int
    def __init__(self, position: _Optional[_Union[_position_pb2.PositionToken, _Mapping]] = ..., hash: _Optional[str] = ..., node_id: _Optional[int] = ...) -> None: ...

class GetClusterIdentityRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class GetClusterIdentityResponse(_message.Message):
    __slots__ = ("identity",)
    IDENTITY_FIELD_NUMBER: _ClassVar[int]
    identity: str
    def __init__(self, identity: _Optional[str] = ...) -> None: ...
