/**
 * Lets a gRPC method query the history with the code of the REST API, which applies the access rules, follows moved instances and works
 * behind a proxy. The history lags the log, so the query first waits for the writes that were confirmed before the call.
 */
import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import type { PositionToken } from '../../downstream/read-model/queries.ts';
import type { ServiceContext } from '../../gateway/service/context/gateway-context.ts';
import { allPositions, positionOf } from '../../gateway/service/dispatch/queries.ts';
import { type Refusal, refuse } from '../../gateway/service/requests/refusal.ts';
import { SilentLeader } from '../../partition/replica/silent-leader.ts';
import { unary } from '../grpc/service.ts';
import { accepted, RequestError, refusalOfError } from '../http/problem-document.ts';
import type { HistoryContext, RestRequest } from '../rest/operation.ts';
import { AFTER_HEADER } from '../rest/queries/ask.ts';
import type { UnaryHandler } from '../wire/calls.ts';

type Context = ServiceContext & Pick<HistoryContext, 'otherClusters'>;

export type HistoryMethod<Request, Response> = (context: Context) => UnaryHandler<Request, Response>;

/** Which confirmed writes a call must see: those of the partition that has this key, those of all partitions, or none. */
type Writers = bigint | 'all' | 'none';

/** Binds a method to a function that throws a RequestError to refuse. */
export function historyCall<Request, Response>(
  awaited: (request: Request) => Writers,
  run: (request: Request, asked: RestRequest, context: HistoryContext) => Promise<Response>,
): HistoryMethod<Request, Response> {
  return unary<Context, Request, Response>(async (request, gateway, { caller }) => {
    try {
      const positions = accepted(await positionsOf(awaited(request), gateway));
      const after = positions.map(({ partitionId, position }) => `${partitionId}=${position}`).join();
      const asked: RestRequest = {
        caller,
        path: {},
        query: new URLSearchParams(),
        header: (name) => (name === AFTER_HEADER && after !== '' ? after : undefined),
        signal: gateway.shuttingDown,
        written: [],
        answeredWith: () => undefined,
      };
      return await run(request, asked, { gateway, readModel: gateway.readModel?.(), otherClusters: gateway.otherClusters });
    } catch (error) {
      if (error instanceof SilentLeader) return refuse(status.UNAVAILABLE, error.message);
      if (error instanceof RequestError) return refusalOfError(error);
      throw error;
    }
  });
}

async function positionsOf(awaited: Writers, gateway: ServiceContext): Promise<readonly PositionToken[] | Refusal> {
  if (awaited === 'none') return [];
  if (awaited === 'all') return await allPositions(gateway);
  const position = await positionOf(awaited, gateway);
  if (!isProblem<Refusal>(position)) return [position];
  // The key's partition may have been removed while its instance has moved elsewhere. Then there is nothing to wait for.
  return position.code === status.NOT_FOUND || position.code === status.INVALID_ARGUMENT ? [] : position;
}
