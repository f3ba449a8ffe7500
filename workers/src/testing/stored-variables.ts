/**
 * Imitates the serialization and the limits that variables meet in a client and a broker, so that a test fails where a real worker would.
 */
import { encodeVariablesLeniently, parseJson } from '@millrace/client/internal';
import { refusalText } from '../execution/report.ts';
import { messageOf } from '../job/errors.ts';
import type { Variables } from '../job/job.ts';
import { withVariables } from '../job/job-codec.ts';
import { type Outcome, refusedResult } from '../job/outcome.ts';

/** The limits of a broker: docs/reference/limits.md. */
const BYTES_MAX = 4 * 1024 * 1024;
const DEPTH_MAX = 1_000;
const [INTEGER_MIN, INTEGER_MAX] = [-(2n ** 63n), 2n ** 64n - 1n];

/** The variables as the next reader gets them. Throws for what a client or a broker refuses. */
export function stored(variables: object): Variables {
  const text = encodeVariablesLeniently(variables);
  const bytes = Buffer.byteLength(text);
  if (bytes > BYTES_MAX)
    throw new RangeError(`Expected variables of at most 4 MiB, but they have ${bytes} bytes. Offload large values with a codec`);
  const read = parseJson(text);
  checkValue(read, 1);
  return read as Variables;
}

function checkValue(value: unknown, depth: number): void {
  if (typeof value === 'bigint' && (value < INTEGER_MIN || value > INTEGER_MAX))
    throw new RangeError(`Expected integers of at most 64 bits, but got ${value}. Send it as a string`);
  if (typeof value !== 'object' || value === null) return;
  if (depth > DEPTH_MAX) throw new RangeError(`Expected variables of at most ${DEPTH_MAX} levels, but they have more`);
  for (const member of Object.values(value)) checkValue(member, depth + 1);
}

/** The outcome that the broker ends up with. */
export async function reported(end: Outcome): Promise<Outcome> {
  try {
    return await withVariables(end, async (variables) => stored(variables));
  } catch (error) {
    const message = refusalText(end, messageOf(error));
    return end.kind === 'fail' ? { ...end, message, variables: undefined } : refusedResult(message);
  }
}
