/** Tests the feed of one partition with a simulated log. `exporters.test.ts` has the rules that a broker shows. */
import { expect, test } from 'vitest';
import type { ExportSource } from '../../partition/replica/records/export-source.ts';
import { systemPlatform } from '../../platform/platform.ts';
import { lastRecordOf } from './exported-records.ts';
import { readExporterSpec } from './exporter-spec.ts';
import { type FeedParts, PartitionFeed } from './partition-feed.ts';
import type { ToThread } from './thread-messages.ts';

/** A feed of an exporter. `sent` gets the kinds of its messages. */
function openFeed(spec: string, source: ExportSource, sent: ToThread['kind'][], parts: Partial<FeedParts> = {}): PartitionFeed {
  return new PartitionFeed({
    ...systemPlatform,
    source,
    partition: { partitionId: 1, number: 1, deploymentPartition: 1 },
    spec: readExporterSpec(spec) as FeedParts['spec'],
    batch: { bytes: 1, delayMs: 0 },
    id: 1,
    recall: () => Promise.resolve({ position: 0, start: 0 }),
    storedPosition: () => 0,
    send: ({ kind }) => sent.push(kind),
    restore: () => Promise.resolve(false),
    interrupted: () => undefined,
    refused: () => undefined,
    unreadable: () => undefined,
    caughtUp: () => undefined,
    missed: () => undefined,
    exported: () => undefined,
    ...parts,
  });
}

const emptyTarget = {
  kind: 'opened',
  partitionId: 1,
  position: undefined,
  knownRecord: undefined,
  completeSinceMs: undefined,
} as const;

test('a feed that was stopped sends nothing, not even the end of a snapshot', async () => {
  const sent: ToThread['kind'][] = [];
  const reader = { next: () => Promise.resolve(undefined), more: () => Promise.resolve(), close: () => undefined };
  const isClosed = new Promise<void>((resolve) => {
    const source: ExportSource = {
      firstPosition: 3,
      isWhole: false,
      committedPosition: 5,
      lastPosition: 5,
      open: () => reader,
      firstPositionWithin: () => 3,
      snapshot: async () => ({
        position: 5,
        chunks: (async function* none() {})(),
        close: () => {
          feed.stop();
          // What follows in the feed runs before the next turn.
          setImmediate(resolve);
          return Promise.resolve();
        },
      }),
    };
    const feed = openFeed('late:kafka?start=snapshot', source, sent);
    feed.opened(emptyTarget);
  });
  await isClosed;
  expect(sent).toEqual(['open']);
});

test('a target that is ahead of the log belongs to other data, and nothing is exported until somebody decides', async () => {
  const sent: ToThread['kind'][] = [];
  const source = { firstPosition: 1, isWhole: true, committedPosition: 5, lastPosition: 5 } as ExportSource;
  const reason = await new Promise<string>((refused) => {
    const feed = openFeed('late:kafka', source, sent, { refused });
    feed.opened({ ...emptyTarget, knownRecord: lastRecordOf(100) });
  });
  expect(reason).toContain('data that is lost: use another target');
  expect(sent).toEqual(['open']);
});

test('a state that cannot be read ends the feed, and not the broker', async () => {
  const source = {
    firstPosition: 3,
    snapshot: () => {
      throw new Error('the store is closed');
    },
  } as unknown as ExportSource;
  const reason = await new Promise<string>((interrupted) => {
    openFeed('late:kafka?start=snapshot', source, [], { interrupted }).opened(emptyTarget);
  });
  expect(reason).toContain('the store is closed');
});

test('records count as waiting while the target is copied from another broker', async () => {
  const source = { firstPosition: 3, isWhole: false, lastPosition: 5 } as ExportSource;
  let elapsedMs = 0;
  let copies = 0;
  const feed = openFeed('late:kafka', source, [], {
    spec: { ...(readExporterSpec('late:kafka') as FeedParts['spec']), start: 'history' },
    clock: { ...systemPlatform.clock, monotonicMs: () => elapsedMs },
    restore: () => new Promise(() => copies++),
  });
  feed.opened(emptyTarget);
  await expect.poll(() => copies).toBe(1);
  elapsedMs = 20_000;
  expect(feed.status()).toMatchObject({ behindRecords: 5, behindMs: 20_000 });
});
