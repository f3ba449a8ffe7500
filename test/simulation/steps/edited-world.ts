/** One seed: a handler is edited between its replays on real engines. Each effect happens as in ordinary code, or the run stops before it. */
import { createSeededRandom } from '../../../broker/src/shell/platform/random.ts';
import { silentLogger } from '../../../workers/src/telemetry/log.ts';
import { worker } from '../../../workers/src/worker.ts';
import type { Outcome } from '../simulation.ts';
import { Clock } from '../workers/clock.ts';
import { EditedHandler } from './edited-handler.ts';
import { allowedStops, drawEditedProgram } from './edited-program.ts';
import { SimFleet } from './sim-fleet.ts';
import { SimGateway } from './sim-gateway.ts';

/** A handler that has not ended by then hangs, ms. */
const END_MS = 120_000;
const CRASHES_MAX = 4;

export async function runEditedSeed(seed: number): Promise<Outcome> {
  const random = createSeededRandom(seed);
  const program = drawEditedProgram(random);
  const clock = new Clock(random);
  const fleet = new SimFleet(clock);
  const timing = clock.worker;
  let [failure, end, deployed, crashes] = ['', '', 0, 0];
  const fail = (problem: string): void => void (failure ||= `${problem}, after ${deployed} edits of ${JSON.stringify(program)}`);
  const handler = new EditedHandler(program, timing, fail);
  fleet.listeners.add(() => {
    for (const event of fleet.newEvents()) {
      if (event.valueType === 'JOB' && event.intent === 'COMPLETED' && event.value.type === 'main') end = 'completed';
      if (event.valueType !== 'INCIDENT' && !(event.valueType === 'JOB' && event.intent === 'POSTPONED' && event.value.handBacks > 0))
        continue;
      const { errorMessage } = event.value;
      // A handler that crashes before it has read a patch hands its run back, too, but only once.
      if (event.valueType === 'JOB' && /crashed|given back/.test(errorMessage)) continue;
      if (!allowedStops(program, deployed).some((cause) => cause.test(errorMessage))) fail(`the run stops without need: ${errorMessage}`);
      end = 'stopped';
    }
  });
  const mayCrash = (): void => {
    if (random.integer(10) === 0 && crashes++ < CRASHES_MAX) throw new Error('crashed');
  };
  const gateway = new SimGateway(fleet, timing, random);
  const declared = worker({ gateway, timing, source: 'poll', leakDetection: false, log: silentLogger })
    .task('main', ({ variables }, ctx) => {
      const version = program.versions[deployed] ?? [];
      if (deployed < program.edits.length && random.integer(4) === 0) deployed += 1;
      return handler.run(version, variables, ctx, mayCrash);
    })
    .task<{ effectId: string }>('child', ({ variables }) => ({ effectId: handler.commit(variables.effectId) }));
  fleet.at(() => fleet.create('main-process'));
  void Promise.resolve(program.hasOldJournal && gateway.beginOldJournal('main')).then(() => declared.run());
  await clock.runUntil(END_MS, () => failure !== '' || end !== '');
  if (end === '') fail('the handler never ends');
  if (end === 'completed') handler.checkEnd();
  const marks = Object.fromEntries([end, ...program.edits.slice(0, deployed)].map((name) => [name, 1]));
  return { failure, virtualMs: clock.nowMs, hash: JSON.stringify([clock.nowMs, marks]), story: [], marks };
}
