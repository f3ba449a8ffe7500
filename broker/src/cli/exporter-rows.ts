/** The table of `millrace admin exporter`: one row for each exporter, over all brokers. */
import type { ExporterStatus } from '../shell/downstream/exporters/exporter-thread.ts';
import { count, span } from './queries/text.ts';

/** One of `brokers` in the answer of `GET /exporters`. */
export interface BrokerExporters {
  readonly nodeId: number;
  /** The partitions of which it has a replica. */
  readonly partitionIds: readonly number[];
  /** Undefined: the broker does not answer. */
  readonly exporters?: readonly ExporterStatus[];
}

type BrokerStatus = ExporterStatus & { readonly nodeId: number };

const WORST_FIRST = ['failing', 'paused', 'starting', 'running'] as const;

/** Returns name, state, backlog and notes of each exporter. */
export function exporterRows(brokers: readonly BrokerExporters[]): readonly (readonly string[])[] {
  const all = brokers.flatMap(({ nodeId, exporters = [] }) => exporters.map((status) => ({ ...status, nodeId })));
  return [...new Set(all.map(({ name }) => name))].map((name) => {
    const statuses = all.filter((status) => status.name === name);
    const state = WORST_FIRST.find((one) => statuses.some((status) => status.state === one)) ?? '';
    return [name, state, backlogOf(statuses), notesOf(statuses, brokers).join('; ')];
  });
}

/** If several replicas export the same partition, the one that is furthest behind counts. */
function backlogOf(statuses: readonly BrokerStatus[]): string {
  const feeds = statuses.flatMap(({ partitions }) => partitions);
  const behind = new Map<number, number>();
  for (const { partitionId, behindRecords } of feeds) behind.set(partitionId, Math.max(behind.get(partitionId) ?? 0, behindRecords));
  const records = [...behind.values()].reduce((sum, one) => sum + one, 0);
  return records === 0 ? '' : `${count(records, 'record')}, ${span(Math.max(...feeds.map(({ behindMs }) => behindMs)))}`;
}

function notesOf(statuses: readonly BrokerStatus[], brokers: readonly BrokerExporters[]): readonly string[] {
  const isCluster = brokers.length > 1;
  const reasons = [...new Set(statuses.map(({ reason }) => reason))].filter(Boolean).map((reason) => {
    const failing = statuses.filter((status) => status.reason === reason);
    const failingMs = Math.max(...failing.map((status) => status.failingMs));
    const where = isCluster
      ? `${listed(
          'broker',
          failing.map(({ nodeId }) => nodeId),
        )}: `
      : '';
    return `${where}${reason}${failingMs > 0 ? ` (for ${span(failingMs)})` : ''}`;
  });
  const deadLetters = statuses.reduce((sum, status) => sum + status.deadLetters, 0);
  const counted = new Set(statuses.flatMap(({ partitions }) => partitions.map(({ partitionId }) => partitionId)));
  const leftOut = [...new Set(brokers.flatMap(({ partitionIds }) => partitionIds))].filter((id) => !counted.has(id));
  const silent = brokers.flatMap(({ nodeId, exporters }) => (exporters === undefined ? nodeId : []));
  return [
    ...reasons,
    ...(deadLetters > 0 ? [count(deadLetters, 'dead letter')] : []),
    ...(isCluster && leftOut.length > 0 ? [`not counted: ${listed('partition', leftOut)}`] : []),
    ...(silent.length > 0 ? [`no answer from ${listed('broker', silent)}`] : []),
  ];
}

function listed(noun: string, ids: readonly number[]): string {
  return `${noun}${ids.length === 1 ? '' : 's'} ${ids.toSorted((left, right) => left - right).join(', ')}`;
}
