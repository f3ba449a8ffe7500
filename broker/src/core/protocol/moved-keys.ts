/**
 * The rejection of a command whose key is unknown and may belong to an instance that has moved. It changes nothing. The
 * gateway looks for the key (KEY_LOOKUP), and removes the remark if nobody has it.
 */
import { type Rejection, rejection } from './record.ts';

const REMARK = ' (its process instance may have moved)';

export function mayHaveMoved({ problem }: Rejection): Rejection {
  return rejection('NOT_FOUND', `${problem}${REMARK}`);
}

/** Returns a text of {@link mayHaveMoved} without the remark; undefined for any other text. */
export function withoutMoveRemark(problem: string): string | undefined {
  return problem.endsWith(REMARK) ? problem.slice(0, -REMARK.length) : undefined;
}
