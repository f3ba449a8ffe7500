/** The service millrace.v1.JobStream: sends jobs and receives their outcomes on one stream. */

import { JobStreamService } from '@millrace/proto/v1/job_stream';
import { service } from '../grpc/service.ts';
import { JobStreamSession } from './job-stream-session.ts';

const asIs = (bytes: Buffer): Buffer => bytes;
/** The session encodes its messages. */
const definition = { work: { ...JobStreamService.work, responseSerialize: asIs, responseDeserialize: asIs } };

export const jobStreamService = service(definition, {
  work: (context) => (call) => new JobStreamSession(call, context, context.shutdownGraceMs).start(),
});
