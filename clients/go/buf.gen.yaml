# Go code for the whole contract. generate.sh runs it.
version: v2
managed:
  enabled: true
  override:
    - file_option: go_package
      path: gateway
      value: millrace.dev/clients/go/gatewaypb
    - file_option: go_package
      path: millrace/v1
      value: millrace.dev/clients/go/millracepb
plugins:
  - local: protoc-gen-go
    out: .
    # Only the generator of typed calls reads the options.
    exclude_types: &options [millrace.v1.sdk, millrace.v1.sdk_call, millrace.v1.sdk_skip, millrace.v1.SdkField, millrace.v1.SdkCall]
    opt: module=millrace.dev/clients/go
  - local: protoc-gen-go-grpc
    out: .
    exclude_types: *options
    opt: module=millrace.dev/clients/go
