/**
 * The service millrace.fleet.v1.Link, which the brokers of other clusters in the same fleet call: to inspect this cluster, find moved keys,
 * and deliver commands to it. `senders` checks who is calling, and `own` (in `shell/gateway/link`) acts on this cluster.
 */

import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import { LinkService } from '../../../gen/proto/millrace/fleet/v1/link.ts';
import { decodeCommands, encodeFleet, inspectionMessage, PIECES_BYTES_MAX } from '../../gateway/link/link-codec.ts';
import type { GatewayContext } from '../../gateway/service/context/gateway-context.ts';
import { type Refusal, refuse } from '../../gateway/service/requests/refusal.ts';
import { grpcError } from '../grpc/grpc-error.ts';
import { unaryHandler } from '../grpc/handlers.ts';
import type { DuplexHandler, ServiceHost } from '../wire/calls.ts';

export function addLink(server: ServiceHost, { link }: Pick<GatewayContext, 'link'>): void {
  if (link === undefined) return;
  const { own, senders } = link;
  server.addService(LinkService, {
    inspectMember: unaryHandler(async ({ sender, ...request }) => {
      const senderProblem = senders.notice(sender);
      const inspection = await own.inspect(request);
      return isProblem(inspection) ? inspection : inspectionMessage({ ...inspection, senderProblem });
    }),
    identifyBroker: unaryHandler(({ nodeId }) => own.identify(nodeId)),
    locateKeys: unaryHandler(async ({ keys }) => {
      const found = await own.locate(keys);
      return isProblem(found) ? found : { ...found, keys: [...found.keys] };
    }),
    submitToMember: piecesHandler(async ({ clusterId, sender }, bytes) => {
      if (clusterId !== own.id)
        return refuse(status.FAILED_PRECONDITION, `the address leads to cluster ${own.id}, and not to ${clusterId}`);
      const commands = decodeCommands(bytes);
      if (isProblem(commands)) return commands;
      const [command] = commands;
      if ((command?.valueType !== 'FLEET' && command?.valueType !== 'FLEET_COPY') || command.intent === 'DISTRIBUTE')
        return refuse(status.INVALID_ARGUMENT, 'the request has no command about the fleet');
      const fleet = (await senders.refuseCommand(sender, command)) ?? (await own.submit(command));
      return isProblem(fleet) ? fleet : { fleet: encodeFleet(fleet) };
    }),
    carryCommands: piecesHandler(
      async ({ fleetId, fromIdentity, fromTimeline, toIdentity, partitionId, sender }, bytes) =>
        (await senders.refuse(sender)) ??
        (await own.carry({ fleetId, fromIdentity, fromTimeline: Number(fromTimeline), toIdentity, partitionId }, bytes)),
    ),
  });
}

/**
 * Returns the handler of a method whose request is streamed in pieces. `run` gets the last piece's message and the bytes of all pieces. It
 * runs when the client ends the call, or at a piece with `isWhole`, after which the call stays open for further requests.
 */
function piecesHandler<Request extends { readonly piece: Buffer; readonly isWhole?: boolean }, Response>(
  run: (request: Request, bytes: Buffer) => Promise<Response | Refusal>,
): DuplexHandler<Request, Response> {
  return (call) => {
    const pieces: Buffer[] = [];
    let [last, length] = [undefined as Request | undefined, 0];
    let [isRunning, isSent, hasFailed] = [false, false, false];
    const fail = (refusal: Refusal): void => {
      if (!hasFailed && !call.cancelled) call.emit('error', grpcError(refusal));
      hasFailed = true;
    };
    const respond = (result: Response | Refusal): void => {
      isRunning = false;
      if (isProblem<Refusal>(result)) return fail(result);
      if (hasFailed || call.cancelled) return;
      call.write(result);
      if (isSent) call.end();
    };
    const begin = (request: Request): void => {
      [isRunning, length] = [true, 0];
      run(request, Buffer.concat(pieces.splice(0))).then(respond, (error: unknown) => fail(refuse(status.INTERNAL, String(error))));
    };
    call.on('data', (request: Request) => {
      if (hasFailed) return;
      if (isRunning) return fail(refuse(status.INVALID_ARGUMENT, 'a request has come before the response to the last one'));
      length += request.piece.length;
      if (length > PIECES_BYTES_MAX) return fail(refuse(status.INVALID_ARGUMENT, `the request has more than ${PIECES_BYTES_MAX} bytes`));
      // Copied, because the transport may reuse the memory of a request.
      pieces.push(Buffer.from(request.piece));
      last = request;
      if (request.isWhole === true) begin(request);
    });
    call.on('end', () => {
      isSent = true;
      if (hasFailed || isRunning) return;
      if (last === undefined) fail(refuse(status.INVALID_ARGUMENT, 'the call has no request'));
      else if (last.isWhole === true) call.end();
      else begin(last);
    });
  };
}
