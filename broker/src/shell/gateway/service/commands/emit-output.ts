/** EmitOutput: a worker appends items to the output stream of a running job, which clients can follow. */
import { EmitOutputRequest, EmitOutputResponse, type EmittedOutput } from '@millrace/proto/v1/progress';
import {
  OUTPUT_BYTES_MAX,
  OUTPUT_NAME_LENGTH_MAX,
  OUTPUT_REPETITION_MAX,
  OUTPUTS_PER_CALL_MAX,
} from '../../../../core/protocol/gen/bounds.ts';
import { counterOfKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { OPEN, type OutputItem, runOutput } from '../../../../core/protocol/values/run-output.ts';
import type { CommandRpc } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec } from '../requests/command-codec.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import { checkedVariables } from '../requests/request-fields.ts';
import { NO_TOKEN } from './attempt-commands.ts';

const CALL_BYTES_MAX = 1024 * 1024;
/** In code points. */
const STEP_LENGTH_MAX = 1_000;

export const emitOutput: CommandRpc<EmitOutputRequest, EmitOutputResponse> = {
  name: 'EmitOutput',
  operation: operations.emitOutput,
  codec: commandCodec(EmitOutputRequest, EmitOutputResponse),
  keyOf: ({ jobKey }) => jobKey,
  prepare({ jobKey, leaseToken, offset, outputs }) {
    if (leaseToken === '') return NO_TOKEN;
    if (offset < 0) return invalid(`an offset from 0, but it is ${offset}`);
    const bytes = outputs.reduce((sum, { data }) => sum + Buffer.byteLength(data), 0);
    if (outputs.length > OUTPUTS_PER_CALL_MAX || bytes > CALL_BYTES_MAX)
      return invalid(
        `at most ${OUTPUTS_PER_CALL_MAX} outputs with ${CALL_BYTES_MAX} bytes, but got ${outputs.length} with ${bytes}: send several calls`,
      );
    const items = outputs.map(itemOf);
    const refusal = items.find((item) => isProblem<Refusal>(item));
    if (refusal !== undefined) return refusal;
    const value = runOutput.codec.complete({ leaseToken, offset, items: items as OutputItem[] });
    return { valueType: 'RUN_OUTPUT', intent: 'EMIT', key: counterOfKey(jobKey), value };
  },
  respond: () => ({}),
};

function itemOf({ name, data: given, step, repetition }: EmittedOutput): OutputItem | Refusal {
  if (name === '' || isLonger(name, OUTPUT_NAME_LENGTH_MAX)) return invalid(`a name of 1 to ${OUTPUT_NAME_LENGTH_MAX} characters`);
  if (isLonger(step, STEP_LENGTH_MAX)) return invalid(`a step of at most ${STEP_LENGTH_MAX} characters`);
  if (repetition > OUTPUT_REPETITION_MAX) return invalid(`a repetition of at most ${OUTPUT_REPETITION_MAX}, but it is ${repetition}`);
  const bytes = Buffer.byteLength(given);
  if (bytes > OUTPUT_BYTES_MAX)
    return invalid(`at most ${OUTPUT_BYTES_MAX} bytes in the output '${name}', but it has ${bytes}: emit it in parts`);
  const data = checkedVariables(given);
  return isProblem(data) ? data : { name, data, step, execution: repetition, part: 0, closedBy: OPEN };
}

function isLonger(text: string, max: number): boolean {
  return text.length > max && (text.length > 2 * max || Array.from(text).length > max);
}

function invalid(expected: string): Refusal {
  return refuse(status.INVALID_ARGUMENT, `Expected ${expected}`);
}
