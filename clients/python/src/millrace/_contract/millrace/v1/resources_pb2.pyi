from millrace._contract.millrace.v1 import searches_pb2 as _searches_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class DecisionDefinitionInfo(_message.Message):
    __slots__ = ("decision_definition_key", "decision_definition_id", "name", "version", "decision_requirements_id", "decision_requirements_key", "tenant_id")
    DECISION_DEFINITION_KEY_FIELD_NUMBER: _ClassVar[int]
    DECISION_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    DECISION_REQUIREMENTS_ID_FIELD_NUMBER: _ClassVar[int]
    DECISION_REQUIREMENTS_KEY_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    decision_definition_key: int
    decision_definition_id: str
    name: str
    version: int
    decision_requirements_id: str
    decision_requirements_key: int
    tenant_id: str
    def __init__(self, decision_definition_key: _Optional[int] = ..., decision_definition_id: _Optional[str] = ..., name: _Optional[str] = ..., version: _Optional[int] = ..., decision_requirements_id: _Optional[str] = ..., decision_requirements_key: _Optional[int] = ..., tenant_id: _Optional[str] = ...) -> None: ...

class DecisionDefinitionFilter(_message.Message):
    __slots__ = ("decision_definition_id", "decision_requirements_key", "is_latest_version", "tenant_id", "conditions")
    DECISION_DEFINITION_ID_FIELD_NUMBER: _ClassVar[int]
    DECISION_REQUIREMENTS_KEY_FIELD_NUMBER: _ClassVar[int]
    IS_LATEST_VERSION_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    decision_definition_id: str
    decision_requirements_key: int
    is_latest_version: bool
    tenant_id: str
    conditions: str
    def __init__(self, decision_definition_id: _Optional[str] = ..., decision_requirements_key: _Optional[int] = ..., is_latest_version: bool = ..., tenant_id: _Optional[str] = ..., conditions: _Optional[str] = ...) -> None: ...

class SearchDecisionDefinitionsRequest(_message.Message):
    __slots__ = ("filter", "sort", "page_size", "page_token")
    FILTER_FIELD_NUMBER: _ClassVar[int]
    SORT_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    filter: DecisionDefinitionFilter
    sort: _containers.RepeatedCompositeFieldContainer[_searches_pb2.SortField]
    page_size: int
    page_token: str
    def __init__(self, filter: _Optional[_Union[DecisionDefinitionFilter, _Mapping]] = ..., sort: _Optional[_Iterable[_Union[_searches_pb2.SortField, _Mapping]]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class SearchDecisionDefinitionsResponse(_message.Message):
    __slots__ = ("items", "next_page_token", "total_items", "has_more_total_items")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    HAS_MORE_TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[DecisionDefinitionInfo]
    next_page_token: str
    total_items: int
    has_more_total_items: bool
    def __init__(self, items: _Optional[_Iterable[_Union[DecisionDefinitionInfo, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., total_items: _Optional[int] = ..., has_more_total_items: bool = ...) -> None: ...

class DecisionRequirementsInfo(_message.Message):
    __slots__ = ("decision_requirements_key", "decision_requirements_id", "decision_requirements_name", "version", "resource_name", "tenant_id")
    DECISION_REQUIREMENTS_KEY_FIELD_NUMBER: _ClassVar[int]
    DECISION_REQUIREMENTS_ID_FIELD_NUMBER: _ClassVar[int]
    DECISION_REQUIREMENTS_NAME_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_NAME_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    decision_requirements_key: int
    decision_requirements_id: str
    decision_requirements_name: str
    version: int
    resource_name: str
    tenant_id: str
    def __init__(self, decision_requirements_key: _Optional[int] = ..., decision_requirements_id: _Optional[str] = ..., decision_requirements_name: _Optional[str] = ..., version: _Optional[int] = ..., resource_name: _Optional[str] = ..., tenant_id: _Optional[str] = ...) -> None: ...

class DecisionRequirementsFilter(_message.Message):
    __slots__ = ("decision_requirements_id", "tenant_id", "conditions")
    DECISION_REQUIREMENTS_ID_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    decision_requirements_id: str
    tenant_id: str
    conditions: str
    def __init__(self, decision_requirements_id: _Optional[str] = ..., tenant_id: _Optional[str] = ..., conditions: _Optional[str] = ...) -> None: ...

class SearchDecisionRequirementsRequest(_message.Message):
    __slots__ = ("filter", "sort", "page_size", "page_token")
    FILTER_FIELD_NUMBER: _ClassVar[int]
    SORT_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    filter: DecisionRequirementsFilter
    sort: _containers.RepeatedCompositeFieldContainer[_searches_pb2.SortField]
    page_size: int
    page_token: str
    def __init__(self, filter: _Optional[_Union[DecisionRequirementsFilter, _Mapping]] = ..., sort: _Optional[_Iterable[_Union[_searches_pb2.SortField, _Mapping]]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class SearchDecisionRequirementsResponse(_message.Message):
    __slots__ = ("items", "next_page_token", "total_items", "has_more_total_items")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    HAS_MORE_TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[DecisionRequirementsInfo]
    next_page_token: str
    total_items: int
    has_more_total_items: bool
    def __init__(self, items: _Optional[_Iterable[_Union[DecisionRequirementsInfo, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., total_items: _Optional[int] = ..., has_more_total_items: bool = ...) -> None: ...

class FormInfo(_message.Message):
    __slots__ = ("form_key", "form_id", "version", "version_tag", "resource_name", "tenant_id")
    FORM_KEY_FIELD_NUMBER: _ClassVar[int]
    FORM_ID_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    VERSION_TAG_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_NAME_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    form_key: int
    form_id: str
    version: int
    version_tag: str
    resource_name: str
    tenant_id: str
    def __init__(self, form_key: _Optional[int] = ..., form_id: _Optional[str] = ..., version: _Optional[int] = ..., version_tag: _Optional[str] = ..., resource_name: _Optional[str] = ..., tenant_id: _Optional[str] = ...) -> None: ...

class FormFilter(_message.Message):
    __slots__ = ("form_id", "tenant_id", "conditions")
    FORM_ID_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    form_id: str
    tenant_id: str
    conditions: str
    def __init__(self, form_id: _Optional[str] = ..., tenant_id: _Optional[str] = ..., conditions: _Optional[str] = ...) -> None: ...

class SearchFormsRequest(_message.Message):
    __slots__ = ("filter", "sort", "page_size", "page_token")
    FILTER_FIELD_NUMBER: _ClassVar[int]
    SORT_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    filter: FormFilter
    sort: _containers.RepeatedCompositeFieldContainer[_searches_pb2.SortField]
    page_size: int
    page_token: str
    def __init__(self, filter: _Optional[_Union[FormFilter, _Mapping]] = ..., sort: _Optional[_Iterable[_Union[_searches_pb2.SortField, _Mapping]]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class SearchFormsResponse(_message.Message):
    __slots__ = ("items", "next_page_token", "total_items", "has_more_total_items")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    HAS_MORE_TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[FormInfo]
    next_page_token: str
    total_items: int
    has_more_total_items: bool
    def __init__(self, items: _Optional[_Iterable[_Union[FormInfo, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., total_items: _Optional[int] = ..., has_more_total_items: bool = ...) -> None: ...

class ResourceInfo(_message.Message):
    __slots__ = ("resource_key", "resource_id", "version", "version_tag", "resource_name", "tenant_id")
    RESOURCE_KEY_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_ID_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    VERSION_TAG_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_NAME_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    resource_key: int
    resource_id: str
    version: int
    version_tag: str
    resource_name: str
    tenant_id: str
    def __init__(self, resource_key: _Optional[int] = ..., resource_id: _Optional[str] = ..., version: _Optional[int] = ..., version_tag: _Optional[str] = ..., resource_name: _Optional[str] = ..., tenant_id: _Optional[str] = ...) -> None: ...

class ResourceFilter(_message.Message):
    __slots__ = ("resource_id", "tenant_id", "conditions")
    RESOURCE_ID_FIELD_NUMBER: _ClassVar[int]
    TENANT_ID_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    resource_id: str
    tenant_id: str
    conditions: str
    def __init__(self, resource_id: _Optional[str] = ..., tenant_id: _Optional[str] = ..., conditions: _Optional[str] = ...) -> None: ...

class SearchResourcesRequest(_message.Message):
    __slots__ = ("filter", "sort", "page_size", "page_token")
    FILTER_FIELD_NUMBER: _ClassVar[int]
    SORT_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    filter: ResourceFilter
    sort: _containers.RepeatedCompositeFieldContainer[_searches_pb2.SortField]
    page_size: int
    page_token: str
    def __init__(self, filter: _Optional[_Union[ResourceFilter, _Mapping]] = ..., sort: _Optional[_Iterable[_Union[_searches_pb2.SortField, _Mapping]]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class SearchResourcesResponse(_message.Message):
    __slots__ = ("items", "next_page_token", "total_items", "has_more_total_items")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    HAS_MORE_TOTAL_ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[ResourceInfo]
    next_page_token: str
    total_items: int
    has_more_total_items: bool
    def __init__(self, items: _Optional[_Iterable[_Union[ResourceInfo, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., total_items: _Optional[int] = ..., has_more_total_items: bool = ...) -> None: ...

class GetResourceContentRequest(_message.Message):
    __slots__ = ("resource_key",)
    RESOURCE_KEY_FIELD_NUMBER: _ClassVar[int]
    resource_key: int
    def __init__(self, resource_key: _Optional[int] = ...) -> None: ...

class GetResourceContentResponse(_message.Message):
    __slots__ = ("resource_name", "content")
    RESOURCE_NAME_FIELD_NUMBER: _ClassVar[int]
    CONTENT_FIELD_NUMBER: _ClassVar[int]
    resource_name: str
    content: bytes
    def __init__(self, resource_name: _Optional[str] = ..., content: _Optional[bytes] = ...) -> None: ...

class GetStartProcessFormRequest(_message.Message):
    __slots__ = ("process_definition_key",)
    PROCESS_DEFINITION_KEY_FIELD_NUMBER: _ClassVar[int]
    process_definition_key: int
    def __init__(self, process_definition_key: _Optional[int] = ...) -> None: ...

class GetStartProcessFormResponse(_message.Message):
    __slots__ = ("form_id", "schema")
    FORM_ID_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_FIELD_NUMBER: _ClassVar[int]
    form_id: str
    schema: str
    def __init__(self, form_id: _Optional[str] = ..., schema: _Optional[str] = ...) -> None: ...
