/**
 * Encodes a command for forwarding to a cluster, and decodes its answer. The sender is a proxy, or a cluster whose instance has moved away.
 */
import { CLAIMS } from '../../../core/protocol/claim.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import type { ForwardedAnswer, ForwardRequest } from '../../../gen/proto/millrace/fleet/v1/forward.ts';
import { onBehalfOfText } from '../service/authorization/on-behalf-of.ts';
import type { OfJob } from '../service/commands/job-command.ts';
import type { CommandRpc } from '../service/context/command-rpc.ts';
import type { Answered, ForwardOptions } from '../service/context/submit.ts';
import { type Refusal, refuse } from '../service/requests/refusal.ts';
import { receivedRefusal } from '../service/requests/status-details.ts';
import { withKeys } from '../service/requests/with-keys.ts';
import type { DefinitionKeys } from './definition-keys.ts';

/** An encoded command. */
export interface Outgoing {
  readonly name: string;
  readonly request: Buffer;
  readonly operationReference: bigint | undefined;
  /** The caller, as the cluster gets it. */
  readonly callerText: string | undefined;
  readonly options: ForwardOptions;
  readonly answered: Answered<Buffer>;
}

/** Encodes a request with the definition keys of a cluster. Its answer reaches `answered` with the keys of the caller. */
export function encodeCommand<Request, Response>(
  { codec, name }: CommandRpc<Request, Response>,
  request: Request,
  keys: DefinitionKeys,
  options: ForwardOptions,
  answered: Answered<Response>,
): Outgoing | Refusal {
  if (codec === undefined)
    return refuse(status.UNIMPLEMENTED, `${name} is not carried to other clusters: call the cluster at its own address`);
  const names = keys.isSame ? undefined : codec.definitionKeys;
  let bytes: Buffer;
  try {
    const translated = names === undefined ? request : withKeys(request, names, keys.toCluster);
    bytes = (translated === request ? options.requestBytes : undefined) ?? codec.request.write(translated);
  } catch (error) {
    return refuse(status.INVALID_ARGUMENT, `the request is not valid: ${String(error)}`);
  }
  return {
    name: codec.name ?? name,
    request: bytes,
    operationReference: codec.isOutcome === true ? (request as OfJob).operationReference : undefined,
    callerText: options.caller && onBehalfOfText(options.caller),
    options,
    answered(result, written) {
      if (isProblem<Refusal>(result)) return answered(names === undefined ? result : withClientKeys(result, request, names, keys), written);
      const response = codec.response.read(result);
      answered(names === undefined ? response : withKeys(response, names, keys.toFleet), written);
    },
  };
}

export function emptyBatch(): ForwardRequest {
  return { commands: [], operations: [], callers: [] };
}

/** The answer will have the same `id`. */
export function addToBatch({ commands, operations, callers }: ForwardRequest, id: number, outgoing: Outgoing): void {
  const { name, request, operationReference, callerText, options } = outgoing;
  const { actor = '', claim } = options;
  commands.push({
    id,
    operation: indexIn(operations, name),
    request,
    caller: callerText === undefined ? 0 : indexIn(callers, callerText) + 1,
    actor,
    era: claim?.era ?? 0,
    claim: claim === undefined ? 0 : CLAIMS.indexOf(claim.claim),
    operationReference,
  });
}

export function passAnswer(answer: ForwardedAnswer, answered: Answered<Buffer>): void {
  const { code, problem, statusDetails, response, isUnwritten, partitionNumber, position } = answer;
  const result: Buffer | Refusal = code === status.OK ? response : { ...receivedRefusal(code, problem, statusDetails), isUnwritten };
  answered(result, partitionNumber === 0 ? undefined : { partitionNumber, position });
}

function indexIn(texts: string[], text: string): number {
  const index = texts.indexOf(text);
  return index < 0 ? texts.push(text) - 1 : index;
}

/** A rejection quotes the keys of the translated request, so they are replaced with the keys that the client has sent. */
function withClientKeys(refusal: Refusal, request: unknown, names: ReadonlySet<string>, keys: DefinitionKeys): Refusal {
  let { problem } = refusal;
  withKeys(request, names, (key) => {
    if (key > 0n) problem = problem.replaceAll(String(keys.toCluster(key)), String(key));
    return key;
  });
  return { ...refusal, problem };
}
