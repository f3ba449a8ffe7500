/** `millrace backup`: makes the brokers write a base, a full copy of state and history, of each partition to the archive. */
import type { Client } from '@millrace/client';
import { print, printResult, printTable } from '../output.ts';
import { shownId } from '../partition-ids.ts';
import { sizeText } from './size-text.ts';

export async function takeBackup(client: Client, json: boolean): Promise<void> {
  const backup = await client.takeBackup();
  const time = new Date(backup.timeMs).toISOString();
  if (json) return printResult({ time, ...backup }, true);
  printTable(
    ['PARTITION', 'POSITION', 'SIZE'],
    backup.bases.map(({ partitionId, position, bytes }) => [String(shownId(partitionId)), position, sizeText(bytes)]),
  );
  print(`the backup is complete, and can be restored with --to ${time}`);
}
