#!/bin/sh
# Writes gatewaypb and millracepb from the contract.
set -e
command -v go >/dev/null || { echo "go is not installed"; exit 77; }

protoc_gen_go=v1.36.12
protoc_gen_go_grpc=v1.6.2
bin="$TOOLS/generate-$protoc_gen_go-$protoc_gen_go_grpc"
[ -x "$bin/protoc-gen-go-grpc" ] || {
  GOBIN="$bin" go install "google.golang.org/protobuf/cmd/protoc-gen-go@$protoc_gen_go"
  GOBIN="$bin" go install "google.golang.org/grpc/cmd/protoc-gen-go-grpc@$protoc_gen_go_grpc"
}

rm -f gatewaypb/*.pb.go millracepb/*.pb.go
PATH="$bin:$PATH" buf generate ../../proto --exclude-path ../../proto/millrace/fleet

# Zeebe's Go client registers messages with the same names. Two of them in the registry of the
# process end it at its start, so ours have a registry of their own.
for file in gatewaypb/*.pb.go millracepb/*.pb.go; do
  case "$file" in *_grpc.pb.go) continue ;; esac
  sed -e 's|^import ($|import (\
	registry "millrace.dev/clients/go/internal/registry"|' \
    -e 's|^\(		*\)File: protoimpl.DescBuilder{$|\1TypeRegistry: registry.Types,\
&\
\1	FileRegistry: registry.Files,|' "$file" >"$file.new"
  mv "$file.new" "$file"
done
gofmt -w gatewaypb millracepb
