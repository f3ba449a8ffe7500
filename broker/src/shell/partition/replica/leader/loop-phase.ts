/** The life cycle of the loop in which a partition's leader processes commands, and the answers that callers get once it has stopped. */
import type { Answer } from '../partition.ts';

export const CLOSING_REASON = 'the partition is closing';
export const DEPOSED_REASON = 'the partition has a new leader';
/** The real reason may name folders, which clients must not see, so it is only in the broker's diagnostic log. */
const FAILED_REASON = 'the partition has failed and needs a restart of the broker; the log of the broker names the reason';

/** `draining`: it takes no commands, and answers those that are committed. The last three are final. */
type Phase = 'open' | 'draining' | 'drained' | 'deposed' | 'failed';

/** The phase of one loop. Only `PartitionLoop` changes it. */
export class LoopPhase {
  value: Phase = 'open';

  get isOpen(): boolean {
    return this.value === 'open';
  }

  get hasStopped(): boolean {
    return this.value !== 'open' && this.value !== 'draining';
  }

  unavailable(written: 'no' | 'unknown'): Answer {
    const reason = this.value === 'failed' ? FAILED_REASON : this.value === 'deposed' ? DEPOSED_REASON : CLOSING_REASON;
    return { kind: 'unavailable', reason, written };
  }
}
