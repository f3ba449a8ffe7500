/** Crashes a log on a simulated disk at every operation, and finds broken promises. */
import { expect } from 'vitest';
import { isProblem } from '../../../core/protocol/problem.ts';
import type { Platform } from '../../platform/platform.ts';
import { createSeededRandom, type Random } from '../../platform/random.ts';
import { createSimDisk, type SimDisk } from '../../platform/simulated/sim-disk.ts';
import type { LogEntry } from './batch.ts';
import type { Log } from './log.ts';
import { type LogOptions, type OpenedLog, SEGMENT_BYTES_MIN } from './open-log.ts';
import { machine } from './simulated-log.suite.ts';

/** Opens the log under test. */
export type OpenUnderTest = (platform: Platform, options: LogOptions) => Promise<OpenedLog>;

const DIRECTORY = '/log';
const OPTIONS: LogOptions = { directory: DIRECTORY, segmentBytes: SEGMENT_BYTES_MIN };
const STEPS_PER_LIFE = 14;
/** There are few sizes, so a new batch often ends where an old one ended. */
const ENTRY_SIZES = [12, 300, 300, 700];

/** What the log must keep, according to its answers. */
interface Promises {
  /** The newest position that was reported as durable. */
  acknowledged: number;
  /** Positions below this one may be deleted. */
  deletedBelow: number;
  /** The content of every position. */
  content: Map<number, string>;
  /** The content before a running truncation. Either content is correct then. */
  replaced: Map<number, string> | null;
}

interface Image extends Promises {
  readonly disk: SimDisk;
  readonly name: string;
}

/**
 * Runs a log several times with crashes, and returns the first violations. Equal seeds give equal
 * results.
 */
export async function findViolations(open: OpenUnderTest, seed: number, lives = 3): Promise<readonly string[]> {
  const random = createSeededRandom(seed);
  const violations: string[] = [];
  let disk = createSimDisk();
  let promises: Promises = { acknowledged: 0, deletedBelow: 1, content: new Map(), replaced: null };
  for (let life = 1; life <= lives && violations.length === 0; life++) {
    const last = await live(open, disk, promises, random, `seed ${seed} life ${life}`, violations);
    if (!last) break;
    ({ disk, promises } = last);
  }
  return violations.slice(0, 3);
}

/**
 * Runs one log with random steps. It crashes the disk before every operation and checks each
 * result. Returns one of the crashed disks for the next run.
 */
async function live(
  open: OpenUnderTest,
  disk: SimDisk,
  promises: Promises,
  random: Random,
  name: string,
  violations: string[],
): Promise<{ disk: SimDisk; promises: Promises } | null> {
  const platform = machine(disk, random);
  let images: Image[] = [];
  disk.plan = (operation) => {
    if (operation.kind !== 'read') images.push(...crashImages(disk, promises, random, `${name} ${operation.kind} ${operation.path}`));
    return null;
  };
  const opened = await open(platform, OPTIONS);
  if (isProblem(opened)) {
    violations.push(`${name}: Expected to open, but: ${opened.problem}`);
    return null;
  }
  const { log } = opened;
  let end: Image | undefined;
  for (let step = 0; step < STEPS_PER_LIFE && violations.length === 0; step++) {
    await takeStep(log, promises, random, name, step);
    images.push(...crashImages(disk, promises, random, `${name} step ${step}`));
    if (images.length > 0) end = images[random.integer(images.length)];
    for (const image of images) {
      // The image that the next life starts from must stay as it is: a check opens the log, which
      // repairs the end.
      const found = await check(open, image === end ? { ...image, disk: image.disk.crash({ kind: 'all' }) } : image, random);
      if (found) violations.push(found);
    }
    images = [];
  }
  return end ? { disk: end.disk, promises: await rebase(open, end) } : null;
}

/** Returns the promises of a new run: everything that the restart finds is durable. */
async function rebase(open: OpenUnderTest, image: Image): Promise<Promises> {
  const opened = await open(machine(image.disk.crash({ kind: 'all' }), createSeededRandom(1)), OPTIONS);
  if (isProblem(opened)) return image;
  return { acknowledged: 0, deletedBelow: opened.log.firstPosition, content: readAll(opened.log), replaced: null };
}

async function takeStep(log: Log, promises: Promises, random: Random, name: string, step: number): Promise<void> {
  const draw = random.integer(20);
  if (draw < 12) {
    for (let batches = 1 + random.integer(3); batches > 0; batches--) appendBatch(log, promises, random, `${name} ${step}`);
    if (draw < 8) await acknowledge(log, promises);
  } else if (draw < 16) {
    await acknowledge(log, promises);
  } else if (draw < 18) {
    promises.deletedBelow = Math.max(promises.deletedBelow, log.lastPosition - 10);
    await log.deleteBefore(log.lastPosition - 10);
  } else {
    const position = log.lastPosition - random.integer(6);
    promises.acknowledged = Math.min(promises.acknowledged, position);
    promises.replaced = new Map(promises.content);
    const problem = await log.truncateAfter(position);
    if (!problem) for (const key of promises.content.keys()) if (key > position) promises.content.delete(key);
    promises.replaced = null;
  }
}

function appendBatch(log: Log, promises: Promises, random: Random, name: string): void {
  const entries: LogEntry[] = [];
  for (let count = 1 + random.integer(2); count > 0; count--) {
    const position = log.lastPosition + 1 + entries.length;
    const text = `${name} ${random.uint32()}`.padEnd(ENTRY_SIZES[random.integer(ENTRY_SIZES.length)] ?? 12, '.');
    entries.push({ position, bytes: Buffer.from(text) });
    promises.content.set(position, text);
  }
  expect(log.append(entries, 7)).toBeUndefined();
}

async function acknowledge(log: Log, promises: Promises): Promise<void> {
  const target = log.lastPosition;
  const problem = await log.sync();
  if (!problem) promises.acknowledged = target;
}

function crashImages(disk: SimDisk, promises: Promises, random: Random, name: string): Image[] {
  const state = () => ({ ...promises, content: new Map(promises.content) });
  return [
    { ...state(), name: `${name}, nothing kept`, disk: disk.crash({ kind: 'none' }) },
    { ...state(), name: `${name}, killed`, disk: disk.crash({ kind: 'all' }) },
    { ...state(), name: `${name}, prefix`, disk: disk.crash({ kind: 'prefix', random }) },
    { ...state(), name: `${name}, sectors`, disk: disk.crash({ kind: 'sectors', random }) },
    { ...state(), name: `${name}, torn`, disk: disk.crash({ kind: 'torn', bytes: random.integer(1500) }) },
  ];
}

/** Opens a crashed disk and compares it with the promises. Returns the violation, or null. */
export async function check(open: OpenUnderTest, image: Image, random: Random): Promise<string | null> {
  const opened = await open(machine(image.disk, random), OPTIONS);
  if (isProblem(opened)) return `${image.name}: Expected to open, but: ${opened.problem}`;
  const { log } = opened;
  const found = readAll(log);
  if (log.lastPosition < image.acknowledged)
    return `${image.name}: position ${image.acknowledged} was answered, the log ends at ${log.lastPosition}`;
  if (log.firstPosition > image.deletedBelow && log.firstPosition > log.lastPosition + 1 - found.size)
    return `${image.name}: begins at ${log.firstPosition}`;
  if (log.firstPosition > image.deletedBelow) return `${image.name}: positions from ${image.deletedBelow} on were lost`;
  for (let position = log.firstPosition; position <= log.lastPosition; position++) {
    const text = found.get(position);
    if (text === undefined) return `${image.name}: position ${position} is missing`;
    if (text === image.content.get(position)) continue;
    if (position > image.acknowledged && text === image.replaced?.get(position)) continue;
    return `${image.name}: position ${position} holds what was never appended there: ${text.slice(0, 40)}`;
  }
  return null;
}

function readAll(log: Log): Map<number, string> {
  const found = new Map<number, string>();
  const reader = log.readFrom(log.firstPosition);
  for (let read = reader.next(4096); read; read = reader.next(4096)) {
    if (isProblem(read)) break;
    for (const batch of read.batches) for (const { position, bytes } of batch.entries) found.set(position, Buffer.from(bytes).toString());
  }
  reader.close();
  return found;
}
