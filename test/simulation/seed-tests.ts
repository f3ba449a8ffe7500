/** The kinds of tests of a simulator. Their seeds are fixed, and none depends on what one certain seed draws. */
import { expect, test } from 'vitest';
import { type Bug, findBug, type Outcome, type Run, type RunPlanted } from './simulation.ts';

/** A search may run many seeds on a busy machine. */
const timeout = 600_000;
const STORY_LINES = 20;
/** Above the seeds of the forced situations, so that no run is made twice. */
export const FIRST_SEED = 1_001;
/** Seeds of which one must show an event or a bug. If it is forced, mostly the first one does. */
const SEARCHED_SEEDS_MAX = 40;

function expectSound({ failure, story }: Outcome, seed: number): void {
  expect(failure, [`seed ${seed}`, story[0], '...', ...story.slice(-STORY_LINES)].join('\n')).toBe('');
}

function tellDrift(seed: number, hint: number): void {
  if (seed > hint) console.log(`seed ${seed} shows it, and the search began at ${hint}`);
}

/** Runs seeds that draw all knobs. They go new ways whenever the product changes its draws. `check` gets their outcomes. */
export function testNewSeeds<Told extends Outcome>(
  core: string,
  seeds: number,
  run: Run<Told>,
  check?: (outcomes: readonly Told[], first: number) => void | Promise<void>,
): void {
  test('new seeds break no promise', { timeout }, async () => {
    const first = FIRST_SEED;
    console.log(`npm run simulate -- --core ${core} --from ${first} --seeds ${seeds}`);
    const outcomes: Told[] = [];
    for (let seed = first; seed < first + seeds; seed++) {
      const outcome = await run(seed);
      expectSound(outcome, seed);
      outcomes.push(outcome);
    }
    await check?.(outcomes, first);
  });
}

/** Runs seeds from `hint` on until one has the event that the test is kept for: a mark, or what a function sees. All must be sound. */
export function testEvent<Told extends Outcome>(
  title: string,
  hint: number,
  run: Run<Told>,
  event: string | ((outcome: Told) => boolean),
): void {
  test(`a seed shows that ${title}`, { timeout }, async () => {
    for (let seed = hint; seed < hint + SEARCHED_SEEDS_MAX; seed++) {
      const outcome = await run(seed);
      expectSound(outcome, seed);
      if (typeof event === 'string' ? (outcome.marks?.[event] ?? 0) > 0 : event(outcome)) return tellDrift(seed, hint);
    }
    expect.fail(`None of ${SEARCHED_SEEDS_MAX} seeds from ${hint} on has the event: force it with knobs`);
  });
}

interface SearchOptions<Planted> {
  /** Default {@link SEARCHED_SEEDS_MAX}. Simulators with cheap seeds search more. */
  readonly seedsMax?: number;
  /** Gets the seed that has shown the bug, for example to run it without. */
  readonly found?: (bug: Planted, seed: number) => void | Promise<void>;
}

/** One test for each bug: a seed from its hint on breaks the promise that the bug is about. */
export function testPlantedBugs<Planted extends Bug>(
  bugs: readonly Planted[],
  run: RunPlanted<Planted>,
  { seedsMax = SEARCHED_SEEDS_MAX, found }: SearchOptions<Planted> = {},
): void {
  for (const bug of bugs)
    test(`the planted bug is found: ${bug.name}`, { timeout }, async () => {
      const hint = bug.seed ?? 1;
      const { seed, failure } = await findBug(bug, run, hint, seedsMax);
      if (seed === undefined)
        expect.fail(`None of ${seedsMax} seeds from ${hint} on shows it: force it with knobs or a scenario\n${failure}`);
      tellDrift(seed, hint);
      await found?.(bug, seed);
    });
}

/** One test for each scenario of these bugs. One that fails by itself would find any bug. */
export function testScenarios<Planted extends Bug>(bugs: readonly Planted[], runSound: RunPlanted<Planted>): void {
  const directed = bugs.filter(({ scenario }) => scenario !== undefined);
  for (const [scenario, bug] of new Map(directed.map((one) => [one.scenario, one])))
    test(`without a bug, the scenario breaks no promise: ${scenario}`, { timeout }, async () => expectSound(await runSound(bug, 1), 1));
}
