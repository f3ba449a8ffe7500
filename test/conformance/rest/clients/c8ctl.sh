#!/usr/bin/env bash
# Runs the commands of c8ctl, the command line of Camunda, against a REST API. Arguments: the program
# with its interpreter, and the folder `test` of the repository. The environment says where the API is.
# Prints one line for each command that fails.
set -uo pipefail
node=$1 program=$2 folder=$3
calls=0 failures=0
# The answers follow the commands a little later.
tries=5

# Runs a command until its output matches a pattern; `answer` has the output.
expect() {
  local pattern=$1; shift
  calls=$((calls + 1))
  for _ in $(seq $tries); do
    answer=$("$node" "$program" "$@" --json 2>&1) && grep -qE -- "$pattern" <<<"$answer" && return
    sleep 0.1
  done
  failures=$((failures + 1))
  echo "FAILED c8ctl $*: ${answer:0:400}"
}

# The first key in the answer.
key() { grep -oiE '"key": ?"[0-9]+' <<<"$answer" | head -1 | grep -oE '[0-9]+'; }

expect gatewayVersion get topology
expect child deploy "$folder/models/child.bpmn" "$folder/models/user-task-native-form.bpmn" "$folder/models/order.form" "$folder/models/message-catch.bpmn"
expect child list pd
expect child run "$folder/models/child.bpmn" --variables '{"total": 12}'
expect '[0-9]{16}' create pi --id child --variables '{"total": 13}'
instance=$(key)
expect "$instance" list pi
expect "$instance" get pi "$instance" --variables
expect "$instance" search pi --id child --state ACTIVE
expect '13' search vars --processInstanceKey "$instance"
expect work list jobs
expect '[0-9]{16}' activate jobs work --maxJobsToActivate 10
job=$(key)
expect "" update job "$job" --retries 2
expect "" fail job "$job" --retries 0 --errorMessage 'the bank is down'
expect 'the bank is down' list inc
incident=$(key)
expect "$incident" get inc "$incident"
expect "" update job "$job" --retries 1
expect "" resolve inc "$incident"
expect '[0-9]{16}' activate jobs work
expect "" complete job "$(key)"
# The jobs of two partitions come in any order, so either instance may have ended.
expect '[0-9]{16}' create pi --id child
instance=$(key)
expect "" set variable "$instance" --variables '{"fixed": true}'
expect "" cancel pi "$instance"
expect '[0-9]{16}' create pi --id user-task-native-form
expect '[0-9]{16}' list ut
expect "" complete ut "$(key)"
expect '[0-9]{16}' create pi --id message-catch --variables '{"orderId": "c8"}'
expect "" publish msg nobody-waits --correlationKey 1
expect '' correlate msg paid --correlationKey c8

echo "$((calls - failures)) of $calls calls passed"
[ "$failures" = 0 ]
