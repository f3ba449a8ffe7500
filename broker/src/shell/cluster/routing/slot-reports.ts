/**
 * Keeps the leader of a partition informed of how many jobs each worker of this member holds and has room for. The reports travel with the
 * changes of the worker's *demands*, its subscriptions to jobs.
 */
import type { WorkerSlots } from '../../partition/replica/jobs/worker-slots.ts';
import type { Cancel, Timers } from '../../platform/timers.ts';
import type { ProxyDemand } from './job-demands.ts';
import type { SlotReport } from './jobs-codec.ts';

/** A change waits so long for a message that is sent anyway, in milliseconds. */
const REPORT_DELAY_MS = 100;

interface ReportedWorker {
  readonly id: number;
  /** Its demands that the leader knows. A change of any of them carries the report. */
  readonly demands: Set<ProxyDemand>;
  readonly stopListening: Cancel;
}

/** The reports of one session. */
export class SlotReports {
  readonly #timers: Timers;
  readonly #send: () => void;
  readonly #workers = new Map<WorkerSlots, ReportedWorker>();
  readonly #outdated = new Set<WorkerSlots>();
  #lastId = 0;
  #cancelTimer: Cancel | undefined;

  /** `send` must send changes of the {@link outdated} demands. */
  constructor(timers: Timers, send: () => void) {
    this.#timers = timers;
    this.#send = send;
  }

  /** One open demand of each worker that has changed since its last report. */
  outdated(): ProxyDemand[] {
    const found: ProxyDemand[] = [];
    for (const slots of this.#outdated) {
      for (const demand of this.#workers.get(slots)?.demands ?? []) {
        if (demand.isClosed) continue;
        found.push(demand);
        break;
      }
    }
    this.#outdated.clear();
    return found;
  }

  /** Must be called for each change that is sent. */
  reportOf(demand: ProxyDemand): SlotReport | undefined {
    const { slots } = demand.subscription;
    if (slots === undefined) return undefined;
    const { id, demands, stopListening } = this.#workers.get(slots) ?? this.#add(slots);
    if (demand.isClosed) demands.delete(demand);
    else demands.add(demand);
    if (demands.size === 0 && this.#workers.delete(slots)) stopListening();
    return demand.isClosed ? undefined : { workerId: id, held: slots.held, free: slots.free };
  }

  close(): void {
    this.#cancelTimer?.();
    for (const { stopListening } of this.#workers.values()) stopListening();
  }

  #add(slots: WorkerSlots): ReportedWorker {
    const worker = { id: ++this.#lastId, demands: new Set<ProxyDemand>(), stopListening: slots.onChange(() => this.#changed(slots)) };
    this.#workers.set(slots, worker);
    return worker;
  }

  #changed(slots: WorkerSlots): void {
    this.#outdated.add(slots);
    this.#cancelTimer ??= this.#timers.schedule(REPORT_DELAY_MS, () => {
      this.#cancelTimer = undefined;
      if (this.#outdated.size > 0) this.#send();
    });
  }
}
