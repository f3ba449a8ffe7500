/**
 * Records in the archive that a restored cluster takes over, when an operator resumes it. A timeline is one unbroken history of a cluster,
 * and each restore begins a new one. Every other timeline gets a fence, the same document as when a standby is promoted: its brokers stop,
 * and standbys and restores follow the new timeline. A timeline that is still being written is never replaced, because the resumed cluster
 * may be only a trial restore.
 */

import { sleep } from '../../../platform/timers.ts';
import { listChunks } from '../format/log-chunks.ts';
import { getMark } from '../format/marks.ts';
import { DamagedObject } from '../format/objects.ts';
import { decideCut, decidePromotion, getPromotion, type Promotion, putPromotion } from '../format/promotions.ts';
import { claimArchive, listPartitions } from '../format/timelines.ts';
import { IDLE_MARK_MS } from '../pace.ts';
import { successorsOf, unreplacedTimelines } from '../succession.ts';
import type { ArchiverParts } from './archiver-parts.ts';

/** A running cluster writes to the archive within this time, unless it is idle and the store charges for requests. In milliseconds. */
const SILENCE_MS = 3_000;
/** Time between two looks at the other timelines, in milliseconds. */
const POLL_MS = 1_000;

/** The ends of the other timelines, and since when they have been so, by the monotonic clock. */
interface Sighting {
  readonly ends: ReadonlyMap<string, string>;
  readonly atMs: number;
}

export class Takeover {
  readonly #parts: ArchiverParts;
  #last: Sighting | undefined;

  constructor(parts: ArchiverParts) {
    this.#parts = parts;
  }

  /** Looks at the other timelines while the cluster is paused, so that the resume need not wait for their silence. */
  async prepare(): Promise<void> {
    const own = this.#parts.identity();
    // The archiver reports a store that does not work.
    if (own !== undefined) await this.#look(own).catch(() => undefined);
  }

  /** Resolves with the reason why the cluster must not be resumed, if there is one. Rejects if the store does not work. */
  async run(): Promise<string | undefined> {
    const { store, platform, log, clusterId, firstPartitionCount } = this.#parts;
    const own = this.#parts.identity();
    if (own === undefined) return undefined;
    await claimArchive(store, { identity: own, clusterId, firstPartitionCount });
    const silenceMs = SILENCE_MS + (store.isMetered === true ? IDLE_MARK_MS : 0);
    const first = await this.#look(own);
    while (first.ends.size > 0 && platform.clock.monotonicMs() - first.atMs < silenceMs) {
      await sleep(platform.timers, POLL_MS);
      const [running] = [...(await this.#look(own)).ends].find(([timeline, end]) => first.ends.get(timeline) !== end) ?? [];
      if (running !== undefined)
        return `brokers of timeline ${running} still write to the archive ${store.location}: stop them, and resume again. If this cluster is a rehearsal, restart it without --archive`;
    }
    const damage: string[] = [];
    const [successor] = await successorsOf(store, own, (message) => damage.push(message));
    if (successor !== undefined) return `timeline ${successor} has replaced this cluster: use that one, or restore again`;
    if (damage.length > 0) return damage[0];
    for (const timeline of first.ends.keys()) {
      const outcome = await this.#replace(timeline, own);
      if (outcome.state !== 'promoted') return `a promotion of timeline ${timeline} was called off at the same time: resume again`;
      if (outcome.successor !== own)
        return `timeline ${outcome.successor} has replaced ${timeline} first, by a promotion or another resume: use that one, and stop this cluster. If that one is gone, resume again`;
      log.info({ timeline }, 'this cluster has replaced another timeline of the archive');
    }
    return undefined;
  }

  async #replace(timeline: string, own: string): Promise<Promotion> {
    const { store } = this.#parts;
    const fence = { state: 'promoted', attempt: 1, isPlanned: false, successor: own, cutPositions: [] } as const;
    const last = await getPromotion(store, timeline).catch((error: unknown) => {
      if (!(error instanceof DamagedObject)) throw error;
      // The number of the last attempt is unknown, so rivals are decided by the timeline's final write-once document alone.
      return decideCut(store, timeline, fence);
    });
    // Reuse the number of a promotion that is under way, so that this cluster competes with its standby and only one can win.
    const attempt = (last?.attempt ?? 0) + (last?.state === 'requested' ? 0 : 1);
    const wish = { ...fence, attempt };
    if (last?.state !== 'promoted') return decidePromotion(store, timeline, wish);
    const successors = await successorsOf(store, timeline);
    if (successors.includes(own)) return wish;
    if (!successors.includes(timeline)) return last;
    // The successors form a cycle, in which no timeline could run. Overwrite the fence to break it.
    await putPromotion(store, timeline, wish);
    return wish;
  }

  async #look(own: string): Promise<Sighting> {
    const { store, platform } = this.#parts;
    const ends = new Map<string, string>();
    for (const open of await unreplacedTimelines(store, own)) {
      // Follow the chain to its end: a standby may have died after writing its fence, before its timeline had any object.
      const timeline = (await successorsOf(store, open)).at(-1) ?? open;
      if (timeline !== own) ends.set(timeline, await this.#endOf(timeline));
    }
    const last = this.#last;
    if (last !== undefined && [...ends].every(([timeline, end]) => last.ends.get(timeline) === end)) return { ends, atMs: last.atMs };
    return (this.#last = { ends, atMs: platform.clock.monotonicMs() });
  }

  /** A fingerprint of a timeline's end, which changes whenever its brokers upload log or report progress. */
  async #endOf(timeline: string): Promise<string> {
    const ends = (await listPartitions(this.#parts.store, timeline)).map(async (place) => {
      const mark = await getMark(place);
      let key = '';
      for await (const chunk of listChunks(place, mark?.chunkPosition)) key = chunk.key;
      return `${mark?.untilMs} ${key}`;
    });
    return (await Promise.all(ends)).join();
  }
}
