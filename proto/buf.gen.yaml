# How scripts/generate-contract.mjs writes TypeScript for Node, which is not committed. Local plugin, no network.
version: v2
clean: true
plugins:
  - local: protoc-gen-ts_proto
    out: src/gen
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
