/** An engine with journals, and its history. For tests only. */
import { onTestFinished } from 'vitest';
import { definitionRecords, instanceRecords } from '../../../core/engine/state/state-records.ts';
import { asChild, JournalCluster, ONE_TASK } from '../../../core/engine/testing/journal.suite.ts';
import { between, file, serviceTask } from '../../../core/model/testing/bpmn-xml.ts';
import { BatchWriter } from '../../../core/protocol/batch-codec.ts';
import type { AnyRecord } from '../../../core/protocol/record.ts';
import { PartitionQueries } from './queries/partition-queries.ts';
import type { Query } from './queries/thread-messages.ts';
import type { Statistics } from './queries.ts';
import { ReadModelWriter } from './read-model-writer.ts';
import { testDatabase } from './test-database.suite.ts';

export const FILES = [ONE_TASK, asChild(file(between('inner', serviceTask('inner'))))];

type Visible = readonly { processIds: string[] }[];

interface Options {
  readonly cluster?: JournalCluster;
  readonly id?: number;
}

/** Each query first writes the new records of the cluster. */
interface History {
  readonly cluster: JournalCluster;
  readonly ask: (query: Query, visible?: Visible) => Promise<unknown>;
  readonly found: (
    collection: 'jobs' | 'journalEntries' | 'jobPhases' | 'timers' | 'runs' | 'messageSubscriptions',
    visible?: Visible,
  ) => Promise<readonly object[]>;
  readonly counts: () => Promise<readonly Statistics['jobs']['item'][]>;
  readonly writer: ReadModelWriter;
  readonly skipToSnapshot: () => Promise<void>;
}

/** Returns a function that starts the history of one partition. */
export function journalHistory(): (options?: Options) => Promise<History> {
  const databases = testDatabase();
  return (options = {}) => started(databases, options);
}

async function started({ open }: ReturnType<typeof testDatabase>, options: Options): Promise<History> {
  const { cluster = new JournalCluster(FILES), id = 1 } = options;
  const database = await open();
  onTestFinished(() => database.close());
  const writer = (await ReadModelWriter.open(database, id)) as ReadModelWriter;
  const queries = new PartitionQueries({ number: id, partitionId: id, deploymentPartition: 1 }, database.dialect);
  const write = async (records: readonly AnyRecord[], snapshot: 'no' | 'end'): Promise<void> => {
    const out = new BatchWriter();
    const range = { term: 1, firstPosition: writer.position + 1, lastPosition: cluster.records.length };
    for (const [index, record] of records.entries()) out.add({ ...record, position: range.firstPosition + index }, '');
    if (records.length > 0) await writer.write({ ...range, snapshot, packed: [{ ...range, bytes: new Uint8Array(out.take()), start: 0 }] });
  };
  const ask: History['ask'] = async (query, visible) => {
    await write(
      cluster.records.slice(Math.max(0, writer.position)).flatMap(({ partitionId, record }) => (partitionId === id ? [record] : [])),
      'no',
    );
    return (await database.read(queries.ask(query, visible))).answer;
  };
  const found: History['found'] = async (collection, visible) =>
    ((await ask({ kind: 'search', collection, search: {} }, visible)) as { items: { item: object }[] }).items.map(({ item }) => item);
  const moment = { position: 1, timestampMs: 1 };
  const skipToSnapshot = () => write([...definitionRecords(cluster.state, moment), ...instanceRecords(cluster.state, moment)], 'end');
  const counts = () =>
    ask({ kind: 'statistics', name: 'jobs', about: { type: 'work', withLeases: true } }) as ReturnType<History['counts']>;
  return { cluster, writer, ask, found, skipToSnapshot, counts };
}
