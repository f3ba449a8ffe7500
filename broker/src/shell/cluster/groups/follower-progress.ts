/** What a leader concludes about the other replicas of its partition: whether they follow, and how far behind they are. */
import type { OtherReplica } from '../../partition/replica/raft/leader-hand-over.ts';

/** Time between two samples, in milliseconds. Samples are counted, so a pause of the leader is not blamed on followers. */
export const SAMPLE_MS = 250;
/** A replica does not follow when it has not answered for so long, in milliseconds. */
export const SILENT_MS_MAX = 5_000;
/** A replica is stalled when it answers, lacks records, and has stored none for so long. In milliseconds. */
export const STALLED_MS_MAX = 10_000;

/** A replica as its leader sees it. */
export interface Progress {
  /** `unknown`: the leader is new, and the replica has not answered it yet. */
  readonly state: 'following' | 'unknown' | 'silent' | 'stalled';
  /** Last position that it has confirmed as durable. */
  readonly storedPosition: number;
  /** Records of the leader's log that it has not confirmed. Undefined until it has answered this leader. */
  readonly behindRecords: number | undefined;
}

type Sample = Pick<OtherReplica, 'id' | 'isActive' | 'lagRecords' | 'storedPosition'>;

interface History {
  readonly storedPosition: number;
  readonly hasAnswered: boolean;
  readonly silentMs: number;
  readonly stalledMs: number;
}

const UNSEEN: History = { storedPosition: 0, hasAnswered: false, silentMs: 0, stalledMs: 0 };

/** The followers of one leader in one term. */
export class FollowerProgress {
  #histories = new Map<number, History>();

  /** Call it every {@link SAMPLE_MS} with all other replicas. */
  sample(others: readonly Sample[]): void {
    this.#histories = new Map(others.map((other) => [other.id, this.#next(other, SAMPLE_MS)]));
  }

  of(other: Sample): Progress {
    const { hasAnswered, silentMs, stalledMs, storedPosition } = this.#next(other, 0);
    const position = { storedPosition, behindRecords: hasAnswered ? other.lagRecords : undefined };
    if (silentMs >= SILENT_MS_MAX) return { state: 'silent', ...position };
    if (stalledMs >= STALLED_MS_MAX) return { state: 'stalled', ...position };
    return { state: hasAnswered ? 'following' : 'unknown', ...position };
  }

  #next({ id, isActive, lagRecords, storedPosition }: Sample, elapsedMs: number): History {
    const before = this.#histories.get(id) ?? UNSEEN;
    const hasMoved = storedPosition > before.storedPosition;
    // A replica that returns gets the whole time to store its first record.
    const isStalled = lagRecords > 0 && !hasMoved && before.silentMs < SILENT_MS_MAX;
    return {
      storedPosition,
      hasAnswered: before.hasAnswered || storedPosition > 0 || isActive,
      silentMs: isActive || hasMoved ? 0 : before.silentMs + elapsedMs,
      stalledMs: isStalled ? before.stalledMs + elapsedMs : 0,
    };
  }
}
