/** SetVariables: merges variables into a scope of a running instance. */

import { SetVariablesRequest, SetVariablesResponse } from '@millrace/proto/gateway';
import { counterOfKey, wireKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { variableDocument } from '../../../../core/protocol/values/variable.ts';
import type { CommandRpc } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec } from '../requests/command-codec.ts';
import { checkedVariables, operationReferenceOf } from '../requests/request-fields.ts';

/**
 * With `local`, sets all variables in the given scope. Otherwise, sets each variable in the nearest
 * scope that has it, or in the root scope.
 */
export const setVariables: CommandRpc<SetVariablesRequest, SetVariablesResponse> = {
  name: 'SetVariables',
  operation: operations.setVariables,
  codec: commandCodec(SetVariablesRequest, SetVariablesResponse),
  keyOf: ({ elementInstanceKey }) => elementInstanceKey,
  prepare(request) {
    const variables = checkedVariables(request.variables);
    if (isProblem(variables)) return variables;
    const operation = operationReferenceOf(request.operationReference);
    if (isProblem(operation)) return operation;
    const value = {
      ...variableDocument.codec.initial,
      scopeKey: counterOfKey(request.elementInstanceKey),
      updateSemantics: request.local ? ('LOCAL' as const) : ('PROPAGATE' as const),
      variables,
    };
    return { valueType: 'VARIABLE_DOCUMENT', intent: 'UPDATE', key: -1, value, ...operation };
  },
  respond: (record, partition) => ({ key: wireKey(partition.number, record.key) }),
};

/**
 * For batch operations, which name no scope: replaces each variable in all nested scopes that have it, or else adds it. Needs feature level
 * 6.
 */
export const setVariablesEverywhere: typeof setVariables = {
  ...setVariables,
  prepare(request, context) {
    const command = setVariables.prepare(request, context);
    if (isProblem(command) || command.valueType !== 'VARIABLE_DOCUMENT' || (context.cluster.upgrade?.level ?? 0) < 6) return command;
    return { ...command, value: { ...command.value, replacesNested: true } };
  },
};
