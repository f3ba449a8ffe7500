/** Encodes the messages of the job stream. Jobs arrive here as bytes and are not encoded again. */
import { encodeMessage } from '@millrace/proto/fast-writer';
import { WorkResponse } from '@millrace/proto/v1/job_stream';
import { ByteWriter } from '../../../core/protocol/bytes.ts';

/** Field tags of `WorkResponse.jobs` and of `JobBatch`. */
const RESPONSE_JOBS = 0x12;
const BATCH_SUBSCRIPTION = 0x08;
const BATCH_SEQUENCE = 0x10;
const BATCH_JOBS = 0x1a;

const batch = new ByteWriter();
const message = new ByteWriter();

/** Encodes a `WorkResponse`. */
export function jobStreamMessage(response: WorkResponse): Buffer {
  return encodeMessage(WorkResponse, response);
}

/** Encodes a `WorkResponse` with a batch of encoded jobs. */
export function jobBatchMessage(subscription: number, sequence: number, jobs: readonly Uint8Array[]): Buffer {
  batch.reset();
  batch.byte(BATCH_SUBSCRIPTION);
  batch.varint(subscription);
  batch.byte(BATCH_SEQUENCE);
  batch.varint(sequence);
  for (const job of jobs) {
    batch.byte(BATCH_JOBS);
    batch.bytes(job);
  }
  message.reset();
  message.byte(RESPONSE_JOBS);
  message.bytes(batch.view(0, batch.length));
  // A small Buffer is a part of a larger one. Memory of its own would cost more than the encoding.
  return Buffer.from(message.view(0, message.length));
}
