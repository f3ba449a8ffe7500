/**
 * Counts the bytes that an instance with one task takes in the log files of a broker: `npm run bench log-bytes`. Its
 * payload is what the clients send: 460 bytes of variables with the creation, and again with the completion. Further
 * copies of them count as bytes beyond the payload.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { BenchBroker, printFigures } from './load/bench-broker.ts';
import { PAYLOAD_BYTES } from './load/payload.ts';
import { Source } from './load/source.ts';
import { WorkerThread } from './load/worker-thread.ts';

/** So few that the broker deletes no segment meanwhile, and uses none again. */
const INSTANCES = 2_000;
const IN_FLIGHT = 64;

const broker = await BenchBroker.start();
await broker.deployModel('service-task.bpmn');
const source = new Source(broker.connection);
const worker = new WorkerThread(broker.process.gateway);
const before = writtenBytes();
await source.closedLoop(worker, IN_FLIGHT, () => source.accepted < INSTANCES);
await worker.until(() => source.accepted);
const logBytes = (writtenBytes() - before) / source.accepted;
printFigures({ logBytes, beyondPayloadBytes: logBytes - 2 * PAYLOAD_BYTES });
await worker.stop();
await broker.stop();

/** A segment has its full size from the start, with zeros behind what is written. */
function writtenBytes(): number {
  const segments = readdirSync(broker.folder, { recursive: true, encoding: 'utf8' }).filter((path) => /\/log\/\d+\.log$/.test(path));
  if (!segments.some((path) => path.endsWith('01.log')))
    throw new Error(`Expected the first segment of the log in ${broker.folder}, but found only '${segments.join(', ')}'`);
  return segments.reduce((sum, path) => sum + readFileSync(join(broker.folder, path)).findLastIndex((byte) => byte !== 0) + 1, 0);
}
