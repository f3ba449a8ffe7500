/** Encodes responses of ActivateJobs. Splits them so that clients accept each message. */
import { ByteWriter } from '../../../core/protocol/bytes.ts';
import type { JobSource, LeasedJob } from '../../gateway/service/context/job-source.ts';

/** Largest message that clients accept by default, bytes. */
export const MESSAGE_BYTES_MAX = 4 * 1024 * 1024;
/** Most bytes for tag and length of one job. */
const JOB_HEADER_BYTES = 6;
const JOBS_TAG = 0x0a;

const scratch = new ByteWriter();

/** An encoded message, and the jobs in it. */
export interface JobMessage {
  readonly bytes: Buffer;
  readonly jobs: readonly LeasedJob[];
}

/**
 * Encodes the jobs in order, in as few messages as possible. A message has at most `bytesMax`
 * bytes, unless a single job is larger.
 */
export function jobMessages(jobs: readonly LeasedJob[], source: JobSource, bytesMax = MESSAGE_BYTES_MAX): JobMessage[] {
  const messages: JobMessage[] = [];
  let held: LeasedJob[] = [];
  scratch.reset();
  const flush = (): void => {
    if (held.length === 0) return;
    messages.push({ bytes: asBuffer(scratch.take()), jobs: held });
    held = [];
    scratch.reset();
  };
  for (const job of jobs) {
    const body = source.bytesOf(job);
    if (scratch.length + body.length + JOB_HEADER_BYTES > bytesMax) flush();
    scratch.byte(JOBS_TAG);
    scratch.bytes(body);
    held.push(job);
  }
  flush();
  return messages;
}

/** Returns the same bytes as a Buffer, which grpc-js needs. Does not copy them. */
function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
