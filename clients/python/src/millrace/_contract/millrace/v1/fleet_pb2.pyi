from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class ClusterState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    CLUSTER_STATE_UNSPECIFIED: _ClassVar[ClusterState]
    CLUSTER_STATE_JOINING: _ClassVar[ClusterState]
    CLUSTER_STATE_ACTIVE: _ClassVar[ClusterState]
    CLUSTER_STATE_DRAINING: _ClassVar[ClusterState]
    CLUSTER_STATE_LOST: _ClassVar[ClusterState]
CLUSTER_STATE_UNSPECIFIED: ClusterState
CLUSTER_STATE_JOINING: ClusterState
CLUSTER_STATE_ACTIVE: ClusterState
CLUSTER_STATE_DRAINING: ClusterState
CLUSTER_STATE_LOST: ClusterState

class ClusterList(_message.Message):
    __slots__ = ("fleet_id", "epoch", "forced_by", "version", "home_id", "key_cluster_id", "era", "clusters", "owner_weights")
    FLEET_ID_FIELD_NUMBER: _ClassVar[int]
    EPOCH_FIELD_NUMBER: _ClassVar[int]
    FORCED_BY_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    HOME_ID_FIELD_NUMBER: _ClassVar[int]
    KEY_CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    ERA_FIELD_NUMBER: _ClassVar[int]
    CLUSTERS_FIELD_NUMBER: _ClassVar[int]
    OWNER_WEIGHTS_FIELD_NUMBER: _ClassVar[int]
    fleet_id: str
    epoch: int
    forced_by: int
    version: int
    home_id: int
    key_cluster_id: int
    era: int
    clusters: _containers.RepeatedCompositeFieldContainer[ClusterEntry]
    owner_weights: OwnerWeights
    def __init__(self, fleet_id: _Optional[str] = ..., epoch: _Optional[int] = ..., forced_by: _Optional[int] = ..., version: _Optional[int] = ..., home_id: _Optional[int] = ..., key_cluster_id: _Optional[int] = ..., era: _Optional[int] = ..., clusters: _Optional[_Iterable[_Union[ClusterEntry, _Mapping]]] = ..., owner_weights: _Optional[_Union[OwnerWeights, _Mapping]] = ...) -> None: ...

class OwnerWeights(_message.Message):
    __slots__ = ("weights",)
    WEIGHTS_FIELD_NUMBER: _ClassVar[int]
    weights: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, weights: _Optional[_Iterable[int]] = ...) -> None: ...

class ClusterEntry(_message.Message):
    __slots__ = ("id", "identity", "timeline", "addresses", "site", "weight", "state", "foreign", "partition_count", "routed_partition_count", "joined_at", "former_sets", "held_hashes", "former_weights")
    ID_FIELD_NUMBER: _ClassVar[int]
    IDENTITY_FIELD_NUMBER: _ClassVar[int]
    TIMELINE_FIELD_NUMBER: _ClassVar[int]
    ADDRESSES_FIELD_NUMBER: _ClassVar[int]
    SITE_FIELD_NUMBER: _ClassVar[int]
    WEIGHT_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    FOREIGN_FIELD_NUMBER: _ClassVar[int]
    PARTITION_COUNT_FIELD_NUMBER: _ClassVar[int]
    ROUTED_PARTITION_COUNT_FIELD_NUMBER: _ClassVar[int]
    JOINED_AT_FIELD_NUMBER: _ClassVar[int]
    FORMER_SETS_FIELD_NUMBER: _ClassVar[int]
    HELD_HASHES_FIELD_NUMBER: _ClassVar[int]
    FORMER_WEIGHTS_FIELD_NUMBER: _ClassVar[int]
    id: int
    identity: str
    timeline: int
    addresses: _containers.RepeatedScalarFieldContainer[str]
    site: str
    weight: int
    state: ClusterState
    foreign: bool
    partition_count: int
    routed_partition_count: int
    joined_at: int
    former_sets: _containers.RepeatedScalarFieldContainer[int]
    held_hashes: _containers.RepeatedScalarFieldContainer[int]
    former_weights: FormerWeights
    def __init__(self, id: _Optional[int] = ..., identity: _Optional[str] = ..., timeline: _Optional[int] = ..., addresses: _Optional[_Iterable[str]] = ..., site: _Optional[str] = ..., weight: _Optional[int] = ..., state: _Optional[_Union[ClusterState, str]] = ..., foreign: bool = ..., partition_count: _Optional[int] = ..., routed_partition_count: _Optional[int] = ..., joined_at: _Optional[int] = ..., former_sets: _Optional[_Iterable[int]] = ..., held_hashes: _Optional[_Iterable[int]] = ..., former_weights: _Optional[_Union[FormerWeights, _Mapping]] = ...) -> None: ...

class FormerWeights(_message.Message):
    __slots__ = ("eras",)
    ERAS_FIELD_NUMBER: _ClassVar[int]
    eras: _containers.RepeatedCompositeFieldContainer[OwnerWeights]
    def __init__(self, eras: _Optional[_Iterable[_Union[OwnerWeights, _Mapping]]] = ...) -> None: ...

class ClusterReport(_message.Message):
    __slots__ = ("cluster_id", "identity", "timeline", "level", "partition_count", "routed_partition_count", "silent_partitions", "list_version", "revision", "instances_per_second", "backlog", "left", "problems", "settled_era", "uninformed_clusters", "utilization", "has_archive")
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    IDENTITY_FIELD_NUMBER: _ClassVar[int]
    TIMELINE_FIELD_NUMBER: _ClassVar[int]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    PARTITION_COUNT_FIELD_NUMBER: _ClassVar[int]
    ROUTED_PARTITION_COUNT_FIELD_NUMBER: _ClassVar[int]
    SILENT_PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    LIST_VERSION_FIELD_NUMBER: _ClassVar[int]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    INSTANCES_PER_SECOND_FIELD_NUMBER: _ClassVar[int]
    BACKLOG_FIELD_NUMBER: _ClassVar[int]
    LEFT_FIELD_NUMBER: _ClassVar[int]
    PROBLEMS_FIELD_NUMBER: _ClassVar[int]
    SETTLED_ERA_FIELD_NUMBER: _ClassVar[int]
    UNINFORMED_CLUSTERS_FIELD_NUMBER: _ClassVar[int]
    UTILIZATION_FIELD_NUMBER: _ClassVar[int]
    HAS_ARCHIVE_FIELD_NUMBER: _ClassVar[int]
    cluster_id: int
    identity: str
    timeline: int
    level: int
    partition_count: int
    routed_partition_count: int
    silent_partitions: _containers.RepeatedScalarFieldContainer[int]
    list_version: int
    revision: int
    instances_per_second: float
    backlog: int
    left: ClusterRemainder
    problems: _containers.RepeatedCompositeFieldContainer[ClusterProblem]
    settled_era: int
    uninformed_clusters: _containers.RepeatedScalarFieldContainer[int]
    utilization: ClusterUtilization
    has_archive: bool
    def __init__(self, cluster_id: _Optional[int] = ..., identity: _Optional[str] = ..., timeline: _Optional[int] = ..., level: _Optional[int] = ..., partition_count: _Optional[int] = ..., routed_partition_count: _Optional[int] = ..., silent_partitions: _Optional[_Iterable[int]] = ..., list_version: _Optional[int] = ..., revision: _Optional[int] = ..., instances_per_second: _Optional[float] = ..., backlog: _Optional[int] = ..., left: _Optional[_Union[ClusterRemainder, _Mapping]] = ..., problems: _Optional[_Iterable[_Union[ClusterProblem, _Mapping]]] = ..., settled_era: _Optional[int] = ..., uninformed_clusters: _Optional[_Iterable[int]] = ..., utilization: _Optional[_Union[ClusterUtilization, _Mapping]] = ..., has_archive: bool = ...) -> None: ...

class ClusterUtilization(_message.Message):
    __slots__ = ("cpu", "memory", "disk")
    CPU_FIELD_NUMBER: _ClassVar[int]
    MEMORY_FIELD_NUMBER: _ClassVar[int]
    DISK_FIELD_NUMBER: _ClassVar[int]
    cpu: float
    memory: float
    disk: float
    def __init__(self, cpu: _Optional[float] = ..., memory: _Optional[float] = ..., disk: _Optional[float] = ...) -> None: ...

class ClusterRemainder(_message.Message):
    __slots__ = ("instances", "messages", "ids", "deliveries", "start_timers", "batch_operations")
    INSTANCES_FIELD_NUMBER: _ClassVar[int]
    MESSAGES_FIELD_NUMBER: _ClassVar[int]
    IDS_FIELD_NUMBER: _ClassVar[int]
    DELIVERIES_FIELD_NUMBER: _ClassVar[int]
    START_TIMERS_FIELD_NUMBER: _ClassVar[int]
    BATCH_OPERATIONS_FIELD_NUMBER: _ClassVar[int]
    instances: int
    messages: int
    ids: int
    deliveries: int
    start_timers: int
    batch_operations: int
    def __init__(self, instances: _Optional[int] = ..., messages: _Optional[int] = ..., ids: _Optional[int] = ..., deliveries: _Optional[int] = ..., start_timers: _Optional[int] = ..., batch_operations: _Optional[int] = ...) -> None: ...

class ClusterProblem(_message.Message):
    __slots__ = ("cluster_id", "text", "reason")
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    TEXT_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    cluster_id: int
    text: str
    reason: str
    def __init__(self, cluster_id: _Optional[int] = ..., text: _Optional[str] = ..., reason: _Optional[str] = ...) -> None: ...

class ClusterHealth(_message.Message):
    __slots__ = ("cluster_id", "reachable", "problem", "share")
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    REACHABLE_FIELD_NUMBER: _ClassVar[int]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    SHARE_FIELD_NUMBER: _ClassVar[int]
    cluster_id: int
    reachable: bool
    problem: str
    share: float
    def __init__(self, cluster_id: _Optional[int] = ..., reachable: bool = ..., problem: _Optional[str] = ..., share: _Optional[float] = ...) -> None: ...

class ClusterSpec(_message.Message):
    __slots__ = ("addresses", "site", "weight", "foreign", "foreign_id")
    ADDRESSES_FIELD_NUMBER: _ClassVar[int]
    SITE_FIELD_NUMBER: _ClassVar[int]
    WEIGHT_FIELD_NUMBER: _ClassVar[int]
    FOREIGN_FIELD_NUMBER: _ClassVar[int]
    FOREIGN_ID_FIELD_NUMBER: _ClassVar[int]
    addresses: _containers.RepeatedScalarFieldContainer[str]
    site: str
    weight: int
    foreign: bool
    foreign_id: int
    def __init__(self, addresses: _Optional[_Iterable[str]] = ..., site: _Optional[str] = ..., weight: _Optional[int] = ..., foreign: bool = ..., foreign_id: _Optional[int] = ...) -> None: ...

class ListClustersRequest(_message.Message):
    __slots__ = ("local_only",)
    LOCAL_ONLY_FIELD_NUMBER: _ClassVar[int]
    local_only: bool
    def __init__(self, local_only: bool = ...) -> None: ...

class ListClustersResponse(_message.Message):
    __slots__ = ("list", "reports", "health", "from_proxy")
    LIST_FIELD_NUMBER: _ClassVar[int]
    REPORTS_FIELD_NUMBER: _ClassVar[int]
    HEALTH_FIELD_NUMBER: _ClassVar[int]
    FROM_PROXY_FIELD_NUMBER: _ClassVar[int]
    list: ClusterList
    reports: _containers.RepeatedCompositeFieldContainer[ClusterReport]
    health: _containers.RepeatedCompositeFieldContainer[ClusterHealth]
    from_proxy: bool
    def __init__(self, list: _Optional[_Union[ClusterList, _Mapping]] = ..., reports: _Optional[_Iterable[_Union[ClusterReport, _Mapping]]] = ..., health: _Optional[_Iterable[_Union[ClusterHealth, _Mapping]]] = ..., from_proxy: bool = ...) -> None: ...

class FoundFleetRequest(_message.Message):
    __slots__ = ("clusters",)
    CLUSTERS_FIELD_NUMBER: _ClassVar[int]
    clusters: _containers.RepeatedCompositeFieldContainer[ClusterSpec]
    def __init__(self, clusters: _Optional[_Iterable[_Union[ClusterSpec, _Mapping]]] = ...) -> None: ...

class FoundFleetResponse(_message.Message):
    __slots__ = ("list", "warning")
    LIST_FIELD_NUMBER: _ClassVar[int]
    WARNING_FIELD_NUMBER: _ClassVar[int]
    list: ClusterList
    warning: str
    def __init__(self, list: _Optional[_Union[ClusterList, _Mapping]] = ..., warning: _Optional[str] = ...) -> None: ...

class AddClusterRequest(_message.Message):
    __slots__ = ("cluster",)
    CLUSTER_FIELD_NUMBER: _ClassVar[int]
    cluster: ClusterSpec
    def __init__(self, cluster: _Optional[_Union[ClusterSpec, _Mapping]] = ...) -> None: ...

class AddClusterResponse(_message.Message):
    __slots__ = ("list", "cluster_id", "warning")
    LIST_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    WARNING_FIELD_NUMBER: _ClassVar[int]
    list: ClusterList
    cluster_id: int
    warning: str
    def __init__(self, list: _Optional[_Union[ClusterList, _Mapping]] = ..., cluster_id: _Optional[int] = ..., warning: _Optional[str] = ...) -> None: ...

class SetClusterWeightRequest(_message.Message):
    __slots__ = ("cluster_id", "weight")
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    WEIGHT_FIELD_NUMBER: _ClassVar[int]
    cluster_id: int
    weight: int
    def __init__(self, cluster_id: _Optional[int] = ..., weight: _Optional[int] = ...) -> None: ...

class SetClusterWeightResponse(_message.Message):
    __slots__ = ("list", "warning")
    LIST_FIELD_NUMBER: _ClassVar[int]
    WARNING_FIELD_NUMBER: _ClassVar[int]
    list: ClusterList
    warning: str
    def __init__(self, list: _Optional[_Union[ClusterList, _Mapping]] = ..., warning: _Optional[str] = ...) -> None: ...

class DrainClusterRequest(_message.Message):
    __slots__ = ("cluster_id",)
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    cluster_id: int
    def __init__(self, cluster_id: _Optional[int] = ...) -> None: ...

class DrainClusterResponse(_message.Message):
    __slots__ = ("list",)
    LIST_FIELD_NUMBER: _ClassVar[int]
    list: ClusterList
    def __init__(self, list: _Optional[_Union[ClusterList, _Mapping]] = ...) -> None: ...

class ActivateClusterRequest(_message.Message):
    __slots__ = ("cluster_id",)
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    cluster_id: int
    def __init__(self, cluster_id: _Optional[int] = ...) -> None: ...

class ActivateClusterResponse(_message.Message):
    __slots__ = ("list",)
    LIST_FIELD_NUMBER: _ClassVar[int]
    list: ClusterList
    def __init__(self, list: _Optional[_Union[ClusterList, _Mapping]] = ...) -> None: ...

class RemoveClusterRequest(_message.Message):
    __slots__ = ("cluster_id", "confirm_empty")
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    CONFIRM_EMPTY_FIELD_NUMBER: _ClassVar[int]
    cluster_id: int
    confirm_empty: bool
    def __init__(self, cluster_id: _Optional[int] = ..., confirm_empty: bool = ...) -> None: ...

class RemoveClusterResponse(_message.Message):
    __slots__ = ("list",)
    LIST_FIELD_NUMBER: _ClassVar[int]
    list: ClusterList
    def __init__(self, list: _Optional[_Union[ClusterList, _Mapping]] = ...) -> None: ...

class DeclareClusterLostRequest(_message.Message):
    __slots__ = ("cluster_id", "abandon_archive")
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    ABANDON_ARCHIVE_FIELD_NUMBER: _ClassVar[int]
    cluster_id: int
    abandon_archive: bool
    def __init__(self, cluster_id: _Optional[int] = ..., abandon_archive: bool = ...) -> None: ...

class DeclareClusterLostResponse(_message.Message):
    __slots__ = ("list", "warning")
    LIST_FIELD_NUMBER: _ClassVar[int]
    WARNING_FIELD_NUMBER: _ClassVar[int]
    list: ClusterList
    warning: str
    def __init__(self, list: _Optional[_Union[ClusterList, _Mapping]] = ..., warning: _Optional[str] = ...) -> None: ...

class ForceHomeRequest(_message.Message):
    __slots__ = ("cluster_id", "alone")
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    ALONE_FIELD_NUMBER: _ClassVar[int]
    cluster_id: int
    alone: bool
    def __init__(self, cluster_id: _Optional[int] = ..., alone: bool = ...) -> None: ...

class ForceHomeResponse(_message.Message):
    __slots__ = ("list", "warning")
    LIST_FIELD_NUMBER: _ClassVar[int]
    WARNING_FIELD_NUMBER: _ClassVar[int]
    list: ClusterList
    warning: str
    def __init__(self, list: _Optional[_Union[ClusterList, _Mapping]] = ..., warning: _Optional[str] = ...) -> None: ...
