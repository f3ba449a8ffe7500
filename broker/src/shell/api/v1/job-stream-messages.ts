/** Encodes the messages of the job stream. Jobs arrive here as bytes and are not encoded again. */
import { encodeMessage } from '@millrace/proto/fast-writer';
import { WorkResponse } from '@millrace/proto/v1/job_stream';

/** Field tags of `WorkResponse.jobs` and of `JobBatch`. */
const RESPONSE_JOBS = 0x12;
const BATCH_SUBSCRIPTION = 0x08;
const BATCH_SEQUENCE = 0x10;
const BATCH_JOBS = 0x1a;

/** Encodes a `WorkResponse`. */
export function jobStreamMessage(response: WorkResponse): Buffer {
  return encodeMessage(WorkResponse, response);
}

/** Encodes a `WorkResponse` with a batch of encoded jobs. Its size is worked out first, so each job is copied once. */
export function jobBatchMessage(subscription: number, sequence: number, jobs: readonly Uint8Array[]): Buffer {
  let length = fieldBytes(subscription) + fieldBytes(sequence);
  for (const job of jobs) length += fieldBytes(job.length) + job.length;
  const message = Buffer.allocUnsafe(fieldBytes(length) + length);
  let at = writeField(message, 0, RESPONSE_JOBS, length);
  at = writeField(message, at, BATCH_SUBSCRIPTION, subscription);
  at = writeField(message, at, BATCH_SEQUENCE, sequence);
  for (const job of jobs) {
    at = writeField(message, at, BATCH_JOBS, job.length);
    message.set(job, at);
    at += job.length;
  }
  return message;
}

/** The size of a tag with this varint. */
function fieldBytes(value: number): number {
  let bytes = 2;
  for (let rest = value; rest >= 0x80; rest = Math.floor(rest / 0x80)) bytes++;
  return bytes;
}

/** Writes a tag and a varint. Returns the offset behind them. */
function writeField(message: Buffer, start: number, tag: number, value: number): number {
  let at = start;
  let rest = value;
  message[at++] = tag;
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) message[at++] = rest | 0x80;
  message[at] = rest;
  return at + 1;
}
