/** The service millrace.fleet.v1.Link. It translates to the own cluster in `shell/gateway/link`. */

import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import { LinkService } from '../../../gen/proto/millrace/fleet/v1/link.ts';
import { decodeCommands, encodeFleet, inspectionMessage, PIECES_BYTES_MAX } from '../../gateway/link/link-codec.ts';
import type { GatewayContext } from '../../gateway/service/gateway-context.ts';
import { type Refusal, refuse } from '../../gateway/service/refusal.ts';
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
      async ({ piece: _, sender, fromTimeline, ...address }, bytes) =>
        (await senders.refuse(sender)) ?? (await own.carry({ ...address, fromTimeline: Number(fromTimeline) }, bytes)),
    ),
  });
}

/** Returns the handler of a method whose request comes in pieces. `run` gets the last one, and the bytes of all. */
function piecesHandler<Request extends { readonly piece: Buffer }, Response>(
  run: (request: Request, bytes: Buffer) => Promise<Response | Refusal>,
): DuplexHandler<Request, Response> {
  return (call) => {
    const pieces: Buffer[] = [];
    let [last, length] = [undefined as Request | undefined, 0];
    const fail = (refusal: Refusal): void => void (call.cancelled || call.emit('error', grpcError(refusal)));
    call.on('data', (request: Request) => {
      length += request.piece.length;
      if (length > PIECES_BYTES_MAX) return fail(refuse(status.INVALID_ARGUMENT, `the request has more than ${PIECES_BYTES_MAX} bytes`));
      // The transport may use the memory of a request again.
      pieces.push(Buffer.from(request.piece));
      last = request;
    });
    call.on('end', () => {
      if (length > PIECES_BYTES_MAX) return;
      if (last === undefined) return fail(refuse(status.INVALID_ARGUMENT, 'the call has no request'));
      run(last, Buffer.concat(pieces)).then(
        (result) => {
          if (isProblem<Refusal>(result)) return fail(result);
          if (call.cancelled) return;
          call.write(result);
          call.end();
        },
        (error: unknown) => fail(refuse(status.INTERNAL, String(error))),
      );
    });
  };
}
