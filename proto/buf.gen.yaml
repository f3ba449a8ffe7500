# How tools/build/generate-contract.mjs writes TypeScript for Node, which is not committed. Local plugin, no network.
version: v2
clean: true
plugins:
  - local: protoc-gen-ts_proto
    out: src/gen
    # Only the generator of typed calls reads the options.
    exclude_types: [millrace.v1.sdk, millrace.v1.sdk_call, millrace.v1.sdk_skip, millrace.v1.SdkField, millrace.v1.SdkCall]
    opt:
      - env=node
      - esModuleInterop=true
      - importSuffix=.ts
      - forceLong=bigint
      - enumsAsLiterals=true
      - outputServices=grpc-js
      - outputJsonMethods=false
      - useOptionals=none
      - snakeToCamel=true
