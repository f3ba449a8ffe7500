/**
 * EvaluateConditional: creates an instance of every process whose conditional start event is true
 * for the given variables.
 */

import { EvaluateConditionalRequest, EvaluateConditionalResponse } from '@millrace/proto/gateway';
import { wireKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { type CommandRpc, expectRecord } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec, OF_DEFINITIONS } from '../requests/command-codec.ts';
import { conditionalEvaluationValue } from './conditional-evaluation-value.ts';

/** Any partition can process it. */
export const evaluateConditional: CommandRpc<EvaluateConditionalRequest, EvaluateConditionalResponse> = {
  name: 'EvaluateConditional',
  operation: operations.evaluateConditional,
  codec: commandCodec(EvaluateConditionalRequest, EvaluateConditionalResponse, OF_DEFINITIONS),
  prepare(request, context) {
    const value = conditionalEvaluationValue(request, context);
    if (isProblem(value)) return value;
    return { valueType: 'CONDITIONAL_EVALUATION', intent: 'EVALUATE', key: -1, value };
  },
  respond(record, partition, { router }) {
    const evaluated = expectRecord(record, 'CONDITIONAL_EVALUATION');
    if (isProblem(evaluated)) return evaluated;
    const { value } = evaluated;
    return {
      processInstances: value.startedProcessInstances.map((started) => ({
        processDefinitionKey: router.definitionKey(started.processDefinitionKey),
        processInstanceKey: wireKey(partition.number, started.processInstanceKey),
      })),
      conditionalEvaluationKey: wireKey(partition.number, evaluated.key),
      tenantId: value.tenantId,
    };
  },
};
