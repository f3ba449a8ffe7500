/** The gRPC method by which a proxy fetches jobs from a cluster. It is the generated one with a faster encoder. */
import { encodeMessage } from '@millrace/proto/fast-writer';
import { FeedRequest, FeedResponse, JobFeedService } from '../../../gen/proto/millrace/fleet/v1/job_feed.ts';

export const feedMethod = {
  ...JobFeedService.feed,
  requestSerialize: (request: FeedRequest): Buffer => encodeMessage(FeedRequest, request),
  responseSerialize: (response: FeedResponse): Buffer => encodeMessage(FeedResponse, response),
};
