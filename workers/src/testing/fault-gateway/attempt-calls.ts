/**
 * The `Attempts` service of the scripted gateway, a fake for tests. It saves a job's checkpoint variables, and accepts the notice that
 * another program will complete a job (a hand-over). Both calls need the job's current lease token.
 */
import type { ServerUnaryCall, sendUnaryData, UntypedServiceImplementation } from '@grpc/grpc-js';
import type { HandOverJobRequest, SaveCheckpointRequest } from '@millrace/proto/v1/attempts';
import { type GatewayState, refusal } from './gateway-state.ts';

/** The handlers of the service. A gateway without the job stream does not have it. */
export function attemptCalls(state: GatewayState): UntypedServiceImplementation {
  const fenced =
    <Request extends HandOverJobRequest>(act: (request: Request) => boolean) =>
    ({ request }: ServerUnaryCall<Request, object>, reply: sendUnaryData<object>): void => {
      if (!state.script.jobStream) return reply(refusal('UNIMPLEMENTED'));
      reply(state.store.accepts(String(request.jobKey), request.leaseToken) && act(request) ? null : refusal('NOT_FOUND'), {});
    };
  return {
    saveCheckpoint: fenced(({ jobKey, variables }: SaveCheckpointRequest) => state.store.saveCheckpoint(String(jobKey), variables)),
    handOverJob: fenced(() => true),
  };
}
