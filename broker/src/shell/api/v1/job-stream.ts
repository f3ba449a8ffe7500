/** The service millrace.v1.JobStream: sends jobs and receives their outcomes on one stream. */
import { JobStreamService } from '@millrace/proto/v1/job_stream';
import type { ServiceContext } from '../../gateway/service/gateway-context.ts';
import type { ServiceHost } from '../wire/calls.ts';
import { JobStreamSession } from './job-stream-session.ts';

const asIs = (bytes: Buffer): Buffer => bytes;
/** The session encodes its messages. */
const service = { work: { ...JobStreamService.work, responseSerialize: asIs, responseDeserialize: asIs } };

export function addJobStream(server: ServiceHost, context: ServiceContext): void {
  server.addService(service, {
    work: (call) => new JobStreamSession(call, context, context.shutdownGraceMs).start(),
  });
}
