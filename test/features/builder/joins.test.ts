/** A join waits for the branches of its own run of its gateway, and for nothing else in the scope. */
import { expect, test } from 'vitest';
import { EngineInstance } from './random/engine-instance.ts';
import { type Block, define, type Handler, type Statement } from './random/program.ts';

const task = (id: string, ...handlers: Handler[]): Statement => ({ id, kind: 'task', inputs: {}, codes: [], handlers });
const end = (kind: 'end' | 'terminate' = 'end'): Statement => ({ id: 'over', kind });
const timer = (interrupting: boolean, ...body: Block): Handler => ({ id: 'late', on: 'timer', text: undefined, interrupting, body });
const parallel = (id: string, ...blocks: Block[]): Statement => ({ id, kind: 'parallel', branches: blocks.map((body) => ({ body })) });
const gateway = (kind: 'exclusive' | 'inclusive', id: string, ...blocks: Block[]): Statement => ({
  id,
  kind,
  branches: [...blocks.map((body) => ({ condition: 'true', body })), { body: [task(`${id}-otherwise`)] }],
});
const loop = (...body: Block): Statement => ({ id: 'loop', kind: 'loop', until: 'false', body: [...body, task('again')] });

async function started(...program: Block) {
  const engine = new EngineInstance();
  expect(engine.deploy(await define('p', program).toResources())).toEqual([]);
  engine.start('p', {});
  return {
    engine,
    open: () => engine.open.map(({ id }) => id).sort(),
    /** Of several runs of a step, the newest unless `at` is given. */
    finish: (id: string, at = -1) =>
      engine.finish(engine.open.filter((one) => one.id === id).at(at) ?? expect.fail(`${id} is not open`), {}),
  };
}

test.each<[string, Statement]>([
  ['directly', gateway('inclusive', 'some', [])],
  ['in another gateway', gateway('exclusive', 'one', [gateway('inclusive', 'some', [])])],
])('an inclusive join behind a non-interrupting timer does not wait for its step: %s', async (_name, statement) => {
  const { open, finish } = await started(task('work', timer(false, statement, task('remind'))));
  finish('late');
  expect(open()).toEqual(['remind', 'work']);
});

const PLACES: [string, (branch: Block) => Statement, string?][] = [
  ['a parallel gateway', (branch) => parallel('fork', branch, [])],
  ['an inclusive gateway', (branch) => gateway('inclusive', 'fork', branch, [])],
  ['a choice in an inclusive branch', (branch) => gateway('inclusive', 'fork', [gateway('exclusive', 'one', branch)], [])],
  ['a timer in an inclusive branch', (branch) => gateway('inclusive', 'fork', [task('work', timer(true, ...branch))], []), 'late'],
  [
    'an event in an inclusive branch',
    (branch) => {
      const branches = [branch, []].map((body, at) => ({ id: `event${at}`, key: undefined, body }));
      return gateway('inclusive', 'fork', [{ id: 'race', kind: 'race', branches }], []);
    },
    'event0',
  ],
];

test.each(PLACES)('rounds of a loop do not meet at a join in the ending branch of %s', async (_name, place, first = '') => {
  for (const both of [parallel('both', [task('a')], [task('b')]), gateway('inclusive', 'both', [task('a')], [task('b')])]) {
    const { engine, open, finish } = await started(loop(place([both, task('joined'), end('terminate')])));
    for (const id of [first, 'again', first].filter(Boolean)) finish(id);
    finish('a', 0);
    finish('b');
    expect(open()).toEqual(['a', 'again', 'b']);
    finish('b');
    expect(open()).toEqual(['a', 'again', 'joined']);
    finish('joined');
    expect(engine.result).toEqual({});
  }
});

test('a branch whose runs cannot overlap gets no sub-process', async () => {
  const ending = [parallel('both', [task('a')], [task('b')]), end()];
  for (const statement of [parallel('fork', ending, []), loop(gateway('exclusive', 'one', ending))])
    expect(await define('p', [statement]).toXml()).not.toContain('subProcess');
});
