/** The service millrace.v1.Jobs: enqueues jobs, and waits for results. */
import { encodeMessage } from '@millrace/proto/fast-writer';
import { EnqueueJobResponse, EnqueueJobsResponse, GetResultResponse, JobsService } from '@millrace/proto/v1/jobs';
import { enqueueItem, enqueueJob, enqueueJobs, enqueueOne } from '../../gateway/service/enqueue/enqueue-jobs.ts';
import { getResult } from '../../gateway/service/enqueue/get-result.ts';
import { service, unary } from '../grpc/service.ts';
import { PING_INTERVAL_MS } from '../wire/keepalive.ts';

/** The generated service, with a faster encoder for its responses. */
const definition = {
  ...JobsService,
  enqueueJob: {
    ...JobsService.enqueueJob,
    responseSerialize: (response: EnqueueJobResponse): Buffer => encodeMessage(EnqueueJobResponse, response),
  },
  getResult: {
    ...JobsService.getResult,
    responseSerialize: (response: GetResultResponse): Buffer => encodeMessage(GetResultResponse, response),
  },
  enqueueJobs: {
    ...JobsService.enqueueJobs,
    responseSerialize: (response: EnqueueJobsResponse): Buffer => encodeMessage(EnqueueJobsResponse, response),
  },
};

export const jobsService = service(definition, {
  enqueueJob: { item: enqueueOne, serve: unary(enqueueJob) },
  enqueueJobs: { item: enqueueItem, serve: unary(enqueueJobs) },
  getResult(context) {
    const handle = unary(getResult)(context);
    return (call, respond) => {
      if (call.request.waitMs > PING_INTERVAL_MS) call.sendHeaders();
      handle(call, respond);
    };
  },
});
