#!/bin/sh
# Writes contract/src/main/proto: the contract with Java packages of its own. Zeebe's Java client has
# classes of the usual names, and both must fit into one program. Maven makes the classes.
# The options are left out, because only the generator of typed calls reads them.
set -e

out=contract/src/main/proto
rm -rf "$out"
(cd ../../proto && find gateway millrace/v1 -name '*.proto' ! -name options.proto) | while read -r file; do
  mkdir -p "$out/$(dirname "$file")"
  sed -e '/^option java_/d' \
    -e '/^import "millrace\/v1\/options.proto";/d' -e '/^ *option (sdk_/d' -e 's/ \[(sdk).*\];/;/' \
    -e 's|^package gateway_protocol;|&\n\noption java_package = "dev.millrace.contract.gateway";\noption java_multiple_files = true;|' \
    -e 's|^package millrace.v1;|&\n\noption java_package = "dev.millrace.contract.v1";\noption java_multiple_files = true;|' \
    "../../proto/$file" >"$out/$file"
done
