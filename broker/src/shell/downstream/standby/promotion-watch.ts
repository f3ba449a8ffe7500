/**
 * Runs in each broker of a cluster that a standby may replace, and polls the archive for the cluster's promotion document. While a planned
 * promotion is `requested`, leaders stop taking commands and archive their last records. `canceled` opens them again. `promoted` is the
 * fence: the broker stops for good.
 *
 * A broker that was itself promoted also claims its cut (the positions at which it took over) in a write-once document, so that only one of
 * two promoted standbys survives. A timeline is one unbroken history of the cluster, and each promotion begins a new one.
 */
import type { Quiescence } from '../../../core/engine/state/timeline.ts';
import { timeline as timelineValue } from '../../../core/protocol/values/timeline.ts';
import type { LocalReplica, LocalReplicas } from '../../cluster/replicas/local-replicas.ts';
import type { Logger } from '../../platform/logger.ts';
import type { Cancel, Timers } from '../../platform/timers.ts';
import { DamagedObject } from '../archive/format/objects.ts';
import { claimedFence, ensureCut, getPromotion, type Promotion, putPromotion } from '../archive/format/promotions.ts';
import { FENCE_POLL_MS, IDLE_FENCE_POLL_MS, pauseAfter } from '../archive/pace.ts';
import type { Archiver } from '../archive/writing/archiver.ts';
import type { Promoted } from './standby-parts.ts';

/** Pause between two polls of the archive during a planned promotion. In milliseconds. */
const QUICK_POLL_MS = 100;
/** The longest pause in an idle cluster, for a broker that does not lead. Its first record ends it. In milliseconds. */
const IDLE_FOLLOWER_POLL_MS = 30_000;
/** Polls after each start in which a promoted broker checks its claim. In a store without conditional writes, a rival can overwrite it. */
const CLAIMS_MAX = 600;

/** Where a promoted broker comes from. */
export type PromotedFrom = Pick<Promoted, 'formerTimeline' | 'promotion'>;

export interface WatchParts {
  readonly timers: Timers;
  readonly log: Logger;
  readonly archiver: Archiver;
  readonly replicas: LocalReplicas;
  /**
   * Set if this broker was promoted. It must still write its cut to the archive, and the fence too if it was promoted without the archive.
   */
  readonly promotedFrom: PromotedFrom | undefined;
  /** Undefined until the broker has learned the identity of its cluster. */
  timeline(): string | undefined;
  superseded(isPlanned: boolean): void;
}

export class PromotionWatch {
  /** Resolves after the first look. */
  readonly looked: Promise<void>;
  readonly #parts: WatchParts;
  /** Ids of the partitions whose command is under way. */
  readonly #busy = new Set<number>();
  #claims = 0;
  #hasRead = false;
  #damage: string | undefined;
  #cancel: Cancel | undefined;
  #isClosed = false;

  constructor(parts: WatchParts) {
    this.#parts = parts;
    this.looked = this.#look();
  }

  /** The message, if the last look found the own promotion damaged. Then the cluster may have been replaced. */
  get damage(): string | undefined {
    return this.#damage;
  }

  close(): void {
    this.#isClosed = true;
    this.#cancel?.();
  }

  async #look(): Promise<void> {
    const { timers, replicas, superseded } = this.#parts;
    const promotion = await this.#read();
    if (this.#isClosed) return;
    if (promotion?.state === 'promoted') return superseded(promotion.isPlanned);
    for (const id of replicas.byId.keys()) {
      const replica = replicas.leading(id);
      const next = promotion && replica && nextPhase(replica, promotion);
      if (next !== undefined && replica !== undefined && !this.#busy.has(id)) void this.#enter(replica, next);
    }
    if (promotion?.state === 'requested') this.#cancel = timers.schedule(QUICK_POLL_MS, () => void this.#look());
    else this.#pause(FENCE_POLL_MS);
  }

  /** `pausedMs`: the time since the last look when this pause ends. */
  #pause(pausedMs: number): void {
    const { timers, archiver, replicas, promotedFrom } = this.#parts;
    this.#cancel = timers.schedule(FENCE_POLL_MS, () => {
      const ids = [...replicas.byId.keys()];
      const idleMs = ids.some((id) => replicas.leading(id) !== undefined) ? IDLE_FENCE_POLL_MS : IDLE_FOLLOWER_POLL_MS;
      const isUrgent = (promotedFrom !== undefined && this.#claims < CLAIMS_MAX) || ids.some((id) => isQuiescent(replicas.leading(id)));
      if (isUrgent || pausedMs >= pauseAfter(archiver.activity.quietMs - pausedMs, FENCE_POLL_MS, idleMs)) void this.#look();
      else this.#pause(pausedMs + FENCE_POLL_MS);
    });
  }

  async #read(): Promise<Promotion | undefined> {
    const { archiver, promotedFrom } = this.#parts;
    const timeline = this.#parts.timeline();
    const errors: Error[] = [];
    const note = (error: Error): undefined => void errors.push(error);
    const own = timeline === undefined ? undefined : await this.#readOwn(timeline).catch(note);
    this.#damage = errors.find((error) => error instanceof DamagedObject)?.message;
    const mustClaim = promotedFrom !== undefined && this.#claims < CLAIMS_MAX && own?.state !== 'promoted' && errors.length === 0;
    const fence = mustClaim ? await this.#claim(promotedFrom).catch(note) : undefined;
    if (!this.#isClosed) archiver.noteFenceError(errors[0]);
    return fence ?? own;
  }

  /** The fence may have been deleted while this broker was down, so the first read also checks the write-once claims. */
  async #readOwn(timeline: string): Promise<Promotion | undefined> {
    const { store } = this.#parts.archiver;
    const own = (await getPromotion(store, timeline)) ?? (this.#hasRead ? undefined : await claimedFence(store, timeline));
    this.#hasRead = true;
    return own;
  }

  /** Two standbys may have been promoted. The one whose cut the archive keeps is the cluster, and the other gets its own fence. */
  async #claim({ formerTimeline, promotion }: PromotedFrom): Promise<Promotion | undefined> {
    const { store } = this.#parts.archiver;
    const found = await ensureCut(store, formerTimeline, promotion);
    if (found.successor !== promotion.successor) {
      const fence = { ...promotion, isPlanned: false, successor: found.successor };
      // The fence tells the other brokers and the standbys of this timeline. This broker stops even if it cannot be written.
      await putPromotion(store, promotion.successor, fence).catch(() => undefined);
      return fence;
    }
    this.#claims++;
    return undefined;
  }

  async #enter({ partition }: LocalReplica, phase: Quiescence): Promise<void> {
    const { archiver, replicas, log, timers } = this.#parts;
    this.#busy.add(partition.id);
    const value = timelineValue.codec.complete(phase);
    const answer = await partition.submit({ valueType: 'TIMELINE', intent: 'QUIESCE', key: -1, value }, { exempt: true });
    this.#busy.delete(partition.id);
    if (answer.kind !== 'record' || answer.record.recordType !== 'EVENT') return;
    log.info({ partition: partition.id }, NEWS[phase.intake]);
    if (phase.intake === 'CLOSED') await archiver.flush();
    // Commands between partitions were dropped while they were closed. Repeat them after one poll, when the other brokers are open too.
    if (phase.intake === 'OPEN') timers.schedule(FENCE_POLL_MS, () => replicas.repeatRequests());
  }
}

const NEWS = {
  CLOSING: 'the partition takes no commands, because its standby is being promoted',
  CLOSED: 'the partition has written its last record for the standby',
  OPEN: 'the promotion was called off, and the partition takes commands again',
} as const;

function isQuiescent(replica: LocalReplica | undefined): boolean {
  return replica?.state().timeline.isQuiescent === true;
}

/**
 * The next phase of a partition, if any. Only a `canceled` document opens it again: if the archive is empty or unreachable, the standby may
 * be running already.
 */
function nextPhase(replica: LocalReplica, { state, attempt }: Promotion): Quiescence | undefined {
  const { timeline } = replica.state();
  const { inbox, lastPosition, processedPosition } = replica.partition.status();
  const isDrained = timeline.isAt({ attempt, intake: 'CLOSING' }) && inbox.commands === 0 && processedPosition === lastPosition;
  const next = { attempt, intake: state === 'canceled' ? 'OPEN' : isDrained ? 'CLOSED' : 'CLOSING' } as const;
  return timeline.isBefore(next) && (state === 'requested' || timeline.isQuiescent) ? next : undefined;
}
