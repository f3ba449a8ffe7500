/** Tests what becomes of the bytes of a batch after its export. */
import { expect, test } from 'vitest';
import type { ExportBatch } from './exporter.ts';
import { READ_MODEL } from './exporter-spec.ts';
import { PartitionExport } from './partition-export.ts';
import type { FromExport, ThreadSettings } from './thread-messages.ts';

const BYTES = 100;

/** Exports one batch at the second attempt. Returns its bytes at each attempt, in the report, and afterwards. */
async function bytesSeen(module: string) {
  const attempts: unknown[] = [];
  const exporter = {
    async export({ packed }: ExportBatch): Promise<void> {
      if (attempts.push(packed[0]?.bytes.length) === 1) throw new Error('the disk is full');
    },
  };
  const settings = { spec: { module, recordTypes: ['event'], valueTypes: [] } } as unknown as ThreadSettings;
  const bytes = new Uint8Array(BYTES);
  let partition: PartitionExport | undefined;
  const reported = await new Promise((resolve) => {
    const send = (message: FromExport): void => void (message.kind === 'exported' && resolve(message.bytes));
    partition = new PartitionExport(exporter, { partitionId: 1, number: 1, deploymentPartition: 1 }, settings, send, undefined);
    partition.add([{ firstPosition: 1, lastPosition: 1, term: 1, bytes, start: 0 }], 'no');
  });
  await partition?.stop();
  return { attempts, reported, left: bytes.length };
}

test('the history frees a batch once it is written', async () => {
  expect(await bytesSeen(READ_MODEL)).toEqual({ attempts: [BYTES, BYTES], reported: BYTES, left: 0 });
});

test("a user's exporter may keep its batches", async () => {
  expect(await bytesSeen('./own.mjs')).toEqual({ attempts: [BYTES, BYTES], reported: BYTES, left: BYTES });
});
