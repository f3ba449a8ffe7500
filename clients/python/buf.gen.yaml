# Python classes and their types for all messages of the contract. generate.sh runs it.
version: v2
plugins:
  - protoc_builtin: python
    out: src/millrace/_contract
    # Only the generator of typed calls reads the options.
    exclude_types: &options [millrace.v1.sdk, millrace.v1.sdk_call, millrace.v1.sdk_skip, millrace.v1.SdkField, millrace.v1.SdkCall]
  - protoc_builtin: pyi
    out: src/millrace/_contract
    exclude_types: *options
