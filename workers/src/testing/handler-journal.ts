/**
 * The broker's side of durable steps for `runHandler`, which tests a handler without a worker. It keeps the journal (the record of steps,
 * sleeps, waits and calls) between replays. Whenever the job is parked to wait, the clock jumps to the next due time.
 */
import type { Job } from '../job/job.ts';
import { Journal, type JournalParts } from '../steps/journal.ts';
import type { Logger } from '../telemetry/log.ts';
import { realTiming, type Timing, within } from '../time/timing.ts';
import { MemoryJournal, type StepAnswers } from './memory-journal.ts';

/** How long to wait in real time for a parked job to wake before it counts as stuck, in milliseconds. */
const GO_ON_MS_MAX = 1_000;

/** The journal of a job that no worker holds. */
export function journalWithoutLease(parts: Omit<JournalParts, 'lease' | 'stop' | 'flush'>, headersJson: string): Journal {
  const lease = { token: 'test', lost: undefined, deadline: () => Number.POSITIVE_INFINITY, refused() {}, expire() {}, stop() {} };
  return new Journal({ ...parts, lease, stop: new AbortController().signal, flush: () => undefined }, headersJson);
}

export class HandlerJournal {
  #broker: MemoryJournal;
  #skippedMs = 0;

  constructor(answers: StepAnswers, timing: Timing) {
    this.#broker = new MemoryJournal(answers, () => timing.now() + this.#skippedMs);
  }

  /** The journal of one more delivery. */
  open(job: Job, timing: Timing, log: Logger): Journal {
    const broker = this.#broker;
    const gateway: JournalParts['gateway'] = {
      writeJournal: async (request) => broker.write(request),
      readOutcomes: async (request) => broker.outcomes(request),
    };
    return journalWithoutLease({ job, gateway, timing, log }, broker.headersJson('{}'));
  }

  /** If the handler has restarted its run, empties the journal and returns the JSON text of the new input. */
  restart(): string | undefined {
    const input = this.#broker.restartsWith;
    if (input !== undefined) this.#broker = this.#broker.successor();
    return input;
  }

  /** Returns whether there are steps or calls that the next delivery will undo. */
  beginUndoing(): boolean {
    return this.#broker.beginUndoing();
  }

  /** Resolves with undefined when the job is no longer parked, or with an error message if nothing will ever wake it. */
  async wake(): Promise<string | undefined> {
    const broker = this.#broker;
    const woken = new Promise<void>((resolve) => (broker.onWake = resolve));
    while (broker.isParked && broker.promised.size > 0) await Promise.race([woken, ...broker.promised]);
    if (!broker.isParked) return undefined;
    if (broker.dueInMs !== undefined) {
      this.#skippedMs += Math.ceil(broker.dueInMs);
      broker.settleDue();
    }
    if (await within(realTiming, GO_ON_MS_MAX, woken)) return undefined;
    const open = broker.open.map(({ kind, name }) => `the ${kind} '${name}'`).join(' or ');
    return `The handler waits for ${open}, which nothing ends. Answer it in the option steps of runHandler: onWait or onCall, or mailbox`;
  }
}
