# The worker's own copy of its services, whose jobs have lease tokens. generate.sh runs it.
version: v2
plugins:
  - local: protoc-gen-prost
    out: src/contract/worker
    # Only the generator of typed calls reads the options.
    exclude_types: &options [millrace.v1.sdk, millrace.v1.sdk_call, millrace.v1.sdk_skip, millrace.v1.SdkField, millrace.v1.SdkCall]
  - local: protoc-gen-tonic
    out: src/contract/worker
    exclude_types: *options
    opt: no_server=true
