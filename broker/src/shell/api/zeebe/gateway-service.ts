/**
 * Defines the Zeebe-compatible service. It is the generated definition, except for how some methods
 * encode their responses.
 */
import { encodeMessage } from '@millrace/proto/fast-writer';
import {
  CreateProcessInstanceResponse,
  GatewayService,
  UpdateJobPriorityRequest,
  UpdateJobPriorityResponse,
} from '@millrace/proto/gateway';

const asIs = (bytes: Buffer): Buffer => bytes;
const NO_BYTES = Buffer.alloc(0);
/** The generated code makes a writer with a buffer for each response, which takes longer than to encode a small one. */
const creationBytes = (response: CreateProcessInstanceResponse): Buffer => encodeMessage(CreateProcessInstanceResponse, response);

/**
 * ActivateJobs and StreamActivatedJobs encode their own responses, so the server must not encode
 * them again.
 */
export const gatewayService = {
  ...GatewayService,
  // This method of Zeebe 8.10 is missing from our published service definition, so that existing implementations of it keep compiling.
  updateJobPriority: {
    path: '/gateway_protocol.Gateway/UpdateJobPriority',
    requestStream: false as const,
    responseStream: false as const,
    requestSerialize: (request: UpdateJobPriorityRequest): Buffer => Buffer.from(UpdateJobPriorityRequest.encode(request).finish()),
    requestDeserialize: (bytes: Buffer): UpdateJobPriorityRequest => UpdateJobPriorityRequest.decode(bytes),
    responseSerialize: (_response: UpdateJobPriorityResponse): Buffer => NO_BYTES,
    responseDeserialize: (bytes: Buffer): UpdateJobPriorityResponse => UpdateJobPriorityResponse.decode(bytes),
  },
  createProcessInstance: { ...GatewayService.createProcessInstance, responseSerialize: creationBytes },
  completeJob: { ...GatewayService.completeJob, responseSerialize: (): Buffer => NO_BYTES },
  activateJobs: { ...GatewayService.activateJobs, responseSerialize: asIs, responseDeserialize: asIs },
  streamActivatedJobs: { ...GatewayService.streamActivatedJobs, responseSerialize: asIs, responseDeserialize: asIs },
};
