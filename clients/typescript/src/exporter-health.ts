/** The exporters of a broker, as `clusterState` shows them. */
import type { ExporterHealth as WireExporterHealth } from '@millrace/proto/v1/admin';

/** An exporter of one broker. */
export interface ExporterHealth {
  readonly name: string;
  /** `failing`: its target refuses records or does not answer, and it keeps trying. */
  readonly state: 'starting' | 'running' | 'failing' | 'paused' | 'unknown';
  /** Why it is failing; '' when it is not. */
  readonly reason: string;
  /** For how long it has been failing, in milliseconds; 0 when it is not. */
  readonly failingMs: number;
  /** Records that it has written to its dead-letter file since the start of the broker. */
  readonly deadLetters: number;
}

/** By the numbers of `ExporterState`. */
const STATES: readonly ExporterHealth['state'][] = ['unknown', 'starting', 'running', 'failing', 'paused'];

export function exporterFromWire({ name, state, reason, failingMs, deadLetters }: WireExporterHealth): ExporterHealth {
  return { name, state: STATES[state] ?? 'unknown', reason, failingMs: Number(failingMs), deadLetters: Number(deadLetters) };
}
