/** Describes each call on the messages of prost. The typed calls, the methods of `Client` and the worker all send these. */
import type { Call, Message } from '../../model.ts';
import { snake } from '../../text.ts';
import { identifier, wireType } from './syntax.ts';

/** The calls that start or continue instances, whose variables take the trace to the workers. */
const CARRIES_TRACE = /^(CreateProcessInstance|PublishMessage|CorrelateMessage|BroadcastSignal|EnqueueJob|SendToRun)/;

export function constantOf(call: Call): string {
  return snake(call.name).toUpperCase();
}

export function rpcOf(call: Call): string[] {
  const types = `${wireType(call.request.wire)}, ${wireType(call.response.wire)}`;
  const trace = CARRIES_TRACE.test(call.name)
    ? `.carrying_trace(|message: &mut ${wireType(call.request.wire)}| ${variablesOf(call.request)}.collect())`
    : '';
  return [
    '',
    `pub(crate) const ${constantOf(call)}: Rpc<${types}> =`,
    `    Rpc::new("${call.path}").idempotent(${call.idempotent})${trace};`,
  ];
}

/** An iterator over the fields `variables` of `message` or of its parts. */
function variablesOf({ name, fields }: Message): string {
  if (fields.some(({ wireName }) => wireName === 'variables')) return 'std::iter::once(&mut message.variables)';
  for (const { wireName, type } of fields)
    if (type.kind === 'message' && type.message.hasVariables)
      return `message.${identifier(wireName)}.iter_mut().flat_map(|message| ${variablesOf(type.message)})`;
  throw new Error(`expected variables that can carry a trace in ${name}`);
}
