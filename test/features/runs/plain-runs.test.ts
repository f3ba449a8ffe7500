/** Plain runs under random commands, with ordinary process instances as the oracle. `SEEDS` and `FROM` choose the seeds. */
import { expect, test } from 'vitest';
import type { Tamper } from '../../scenarios/driver/checked-engine.ts';
import { PlainTwin } from './plain-twin.ts';
import { RandomLives } from './random-lives.ts';

const SEEDS = Array.from({ length: Number(process.env['SEEDS'] ?? 8) }, (_, index) => Number(process.env['FROM'] ?? 1) + index);
const COMMANDS = 250;

class Story extends RandomLives {
  readonly twins: readonly PlainTwin[];

  constructor(seed: number, tamper?: Tamper) {
    super(seed, false);
    this.twins = this.engines.map((engine) => new PlainTwin(engine, tamper));
    this.begin();
  }

  play(isPaged: boolean): void {
    for (let count = 1; count <= COMMANDS; count++) {
      this.playCommand();
      for (const twin of this.twins) {
        if (this.random() < 0.1) twin.changeLeader();
        if (isPaged && this.random() < 0.3) twin.pageOut();
        if (!isPaged && count % 25 === 0) twin.compareStates();
      }
    }
  }
}

test.each(SEEDS)('seed %i: plain runs give the records, answers and state of ordinary instances', (seed) => {
  const story = new Story(seed);
  story.play(seed % 2 === 0);
  expect(story.twins[0]?.intents).toContain('STARTED');
  expect(story.count('ERROR', 'CREATED')).toBe(0);
});

test.each([
  ['STARTED', { input: '{"a":7}' }],
  ['COMPLETED', { resultKey: -1 }],
])('a planted bug in %s is found', (intent, wrong) => {
  const tamper: Tamper = (record) =>
    record.valueType === 'PLAIN_RUN' && record.intent === intent ? { ...record, value: { ...record.value, ...wrong } } : record;
  expect(() => new Story(1, tamper).play(false)).toThrow(/deep-equal/);
});

test('a run that is awaited, fails once and is completed has two plain events', () => {
  const story = new Story(1);
  const started = story.ask('PROCESS_INSTANCE_CREATION', 'ENQUEUE', -1, { bpmnProcessId: 'job.work', variables: '{"a":1}' });
  story.ask('INSTANCE_WATCH', 'WATCH', started?.valueType === 'PROCESS_INSTANCE_CREATION' ? started.value.processInstanceKey : -1);
  story.ask('JOB', 'FAIL', story.take('work'), { retries: 2 });
  story.pass(60);
  story.ask('JOB', 'COMPLETE', story.take('work'), { variables: '{"b":2}' });
  expect(story.twins[0]?.intents).toEqual(['STARTED', 'COMPLETED']);
});
