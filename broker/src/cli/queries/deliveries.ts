/**
 * Adds the deliveries of a job to workers to the steps of `millrace trace-job`. Deliveries come from the memory of gateways, not the log.
 */
import type { JobDelivery } from '@millrace/client';

/** One line of a trace. */
export interface TraceStep {
  readonly atMs: number;
  readonly what: string;
  /** Of an activation: the name of the worker. */
  readonly activatedFor?: string | undefined;
}

const WAYS: Readonly<Record<string, string>> = {
  'job-stream': 'on a job stream',
  push: 'by push, which has no acknowledgement',
  'grpc-poll': 'in a gRPC poll, which has no acknowledgement',
  'rest-poll': 'in a REST poll, which has no acknowledgement',
};
const ENDS: Readonly<Record<string, string>> = {
  acknowledged: 'the worker acknowledged the delivery',
  unacknowledged: 'the worker did not acknowledge the delivery in time',
  disconnected: 'the stream ended before the worker acknowledged the delivery',
};

/**
 * Inserts each delivery after its activation: the last activation for the same worker that is not later. Deliveries are timed by the
 * gateway's clock and activations by the log's, so sorting by time could reverse the two.
 */
export function withDeliveries(steps: readonly TraceStep[], deliveries: readonly JobDelivery[]): TraceStep[] {
  const behind = new Map<TraceStep | undefined, TraceStep[]>();
  for (const { worker, protocol, gateway, sentAt, state, settledAt } of deliveries) {
    const atMs = Date.parse(sentAt);
    // A gateway truncates long worker names, so only the beginning is compared.
    const free = steps.filter((step) => !behind.has(step) && step.activatedFor?.slice(0, worker.length || 1) === worker);
    const activation = free.filter((step) => step.atMs <= atMs).at(-1) ?? free[0];
    const end = ENDS[state];
    behind.set(activation, [
      ...(behind.get(activation) ?? []),
      { atMs, what: `delivered by ${gateway} ${WAYS[protocol] ?? `over ${protocol}`}` },
      ...(end === undefined ? [] : [{ atMs: Date.parse(settledAt), what: end }]),
    ]);
  }
  // Deliveries without an activation come first: the oldest records may have been deleted from the log.
  return [...(behind.get(undefined) ?? []), ...steps.flatMap((step) => [step, ...(behind.get(step) ?? [])])];
}
