/** Tests when a leader spaces its commit rounds, with three replicas in virtual time. */
import { expect, test } from 'vitest';
import type { AnyCommand } from '../../../../core/protocol/record.ts';
import { valueTypes } from '../../../../core/protocol/value-types.ts';
import type { Answer } from '../partition.ts';
import { ReplicaGroup } from '../testing/replica-group.ts';
import { FULL_ROUND_COMMANDS } from './pacer.ts';
import { SPACING_MS_MAX } from './round-spacing.ts';

const signal: AnyCommand = {
  valueType: 'SIGNAL',
  intent: 'BROADCAST',
  key: -1,
  value: valueTypes.SIGNAL.codec.complete({ signalName: 'go' }),
};
/** Virtual time that is enough for two commits, in milliseconds. */
const AT_ONCE_MS = 10;

/** A leader whose thread waits for a processor for `waitShare` of the time. */
class Host {
  waitShare = 0.8;
  readonly group = new ReplicaGroup(3);
  readonly answers: Answer[] = [];
  /** The moments at which commands were answered. Each belongs to one round. */
  readonly rounds = new Set<number>();
  longestMs = 0;
  open = 0;
  leader = 0;
  #waitedMs = 0;

  async start(): Promise<this> {
    this.group.processorWaitMs = () => this.#waitedMs;
    for (const id of this.group.ids) await this.group.start(id);
    this.leader = await this.group.leader();
    return this;
  }

  submit(commands: number, command = signal): void {
    const { scheduler } = this.group;
    const startMs = scheduler.elapsedMs();
    this.open += commands;
    const answered = (answer: Answer): void => {
      this.open--;
      this.answers.push(answer);
      this.rounds.add(scheduler.elapsedMs());
      this.longestMs = Math.max(this.longestMs, scheduler.elapsedMs() - startMs);
    };
    for (let count = 0; count < commands; count++) void this.group.partition(this.leader).submit(command).then(answered);
  }

  /** Submits so many commands every {@link AT_ONCE_MS}, and counts anew. */
  async load(commands: number, times: number): Promise<void> {
    this.rounds.clear();
    this.longestMs = 0;
    for (let time = 0; time < times; time++) {
      this.submit(commands);
      this.#waitedMs += this.waitShare * AT_ONCE_MS;
      await this.group.scheduler.runFor(AT_ONCE_MS);
    }
  }

  /** Returns early in the wait of a round that has the longest spacing. */
  async spaced(): Promise<this> {
    await this.load(20, 10);
    await this.load(10, 60);
    do await this.load(10, 1);
    while (this.rounds.size === 0);
    await this.load(10, 2);
    expect(this.open).toBeGreaterThanOrEqual(20);
    return this;
  }
}

test('rounds grow up to the longest spacing while the thread waits for a processor, and shrink when it no longer does', async () => {
  const host = await (await new Host().start()).spaced();
  await host.load(10, 40);
  expect(host.rounds.size).toBe((40 * AT_ONCE_MS) / SPACING_MS_MAX);
  expect(host.longestMs).toBeLessThanOrEqual(SPACING_MS_MAX + AT_ONCE_MS);
  host.waitShare = 0;
  await host.load(10, 80);
  await host.load(10, 20);
  expect([host.rounds.size, host.open]).toEqual([20, 0]);
  expect(host.answers.filter(({ kind }) => kind !== 'record')).toEqual([]);
});

test.each([
  ['the thread seldom waits for a processor', 0.2, 20],
  ['rounds have few commands', 0.9, 7],
])('rounds are not spaced while %s', async (_, waitShare, commands) => {
  const host = await new Host().start();
  host.waitShare = waitShare;
  await host.load(commands, 60);
  expect([host.rounds.size, host.open]).toEqual([60, 0]);
});

test.each([
  ['commands', FULL_ROUND_COMMANDS, '{}'],
  ['bytes', 1, JSON.stringify({ text: 'x'.repeat(600_000) })],
])('a round that has enough %s begins at once', async (_, commands, variables) => {
  const host = await (await new Host().start()).spaced();
  host.submit(commands, { ...signal, value: { ...signal.value, variables } });
  await host.group.scheduler.runFor(AT_ONCE_MS);
  expect(host.open).toBe(0);
});

test('commands after a pause do not pay for the load before it', async () => {
  const host = await (await new Host().start()).spaced();
  await host.group.scheduler.runFor(2_000);
  await host.load(1, 5);
  expect([host.rounds.size, host.open]).toEqual([5, 0]);
});

test('a hand-over does not wait for a spaced round, whose commands were not written', async () => {
  const host = await (await new Host().start()).spaced();
  const { group, leader, open } = host;
  void group.running(leader).handOver();
  await group.scheduler.runFor(3 * AT_ONCE_MS);
  expect(group.leaders().filter((id) => id !== leader)).toHaveLength(1);
  expect(host.answers.slice(-open)).toEqual(Array(open).fill(expect.objectContaining({ kind: 'unavailable', written: 'no' })));
  await group.scheduler.runFor(1_000);
  const states = await Promise.all(group.ids.map((id) => group.partition(id).stateHash()));
  expect(new Set(states.map(({ hash }) => hash)).size).toBe(1);
});
