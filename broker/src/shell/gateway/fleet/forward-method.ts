/** The gRPC method by which commands are forwarded to a cluster, in batches. It is the generated one with a faster encoder. */
import { encodeMessage } from '@millrace/proto/fast-writer';
import { ForwardingService, ForwardRequest, ForwardResponse } from '../../../gen/proto/millrace/fleet/v1/forward.ts';

export const forwardMethod = {
  ...ForwardingService.forward,
  requestSerialize: (request: ForwardRequest): Buffer => encodeMessage(ForwardRequest, request),
  responseSerialize: (response: ForwardResponse): Buffer => encodeMessage(ForwardResponse, response),
};

/** A batch is sent when its commands or answers have this many bytes. */
export const BATCH_BYTES = 512 * 1024;
