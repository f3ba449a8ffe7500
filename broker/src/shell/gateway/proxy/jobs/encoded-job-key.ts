/** Reads the key of an encoded job. It is needed for each job, so the other fields are not decoded. */
import { ActivatedJob } from '@millrace/proto/gateway';

/** Field 1 as a varint. Encoders write it first. */
const KEY_TAG = 0x08;
/** A varint of 63 bits has nine bytes. */
const KEY_BYTES_MAX = 9;

export function encodedJobKey(job: Buffer): bigint {
  let low = 0;
  let high = 0;
  for (let index = 0; job[0] === KEY_TAG && index < KEY_BYTES_MAX; index++) {
    const byte = job[index + 1] ?? 0;
    if (index < 4) low |= (byte & 0x7f) << (7 * index);
    else high += (byte & 0x7f) * 2 ** (7 * (index - 4));
    if (byte < 0x80) return (BigInt(high) << 28n) | BigInt(low);
  }
  return ActivatedJob.decode(job).key;
}
