/**
 * Runs one scenario on a broker in memory. It returns the trace and the errors that were found on
 * the way.
 */
import { drive } from '../conformance/runner/drive.ts';
import type { Scenario } from '../conformance/runner/scenario.ts';
import type { Trace } from '../conformance/runner/trace.ts';
import { actOnOurUserTask } from '../conformance/runner/user-task.ts';
import { type LocalBroker, type LocalBrokerOptions, openLocalBroker } from './driver/local-broker.ts';
import { ownCommands } from './own-commands.ts';

const modelsUrls = [new URL('./models/', import.meta.url), new URL('../models/', import.meta.url)];
/**
 * Long enough for everything that waits for a time after the last instance has ended, such as
 * stored messages.
 */
const afterwardsMs = 30 * 24 * 3600 * 1000;

/** The result of a scenario. */
export interface Played {
  readonly trace: Trace;
  /** Errors of the engine and rows that remain. Empty if there are none. */
  readonly faults: readonly string[];
}

/** Runs all steps, then waits until the broker should be empty. */
export async function play(scenario: Scenario, options: LocalBrokerOptions = {}): Promise<Played> {
  return await playOn(openLocalBroker(options), scenario);
}

/** Does the same as {@link play} on a broker that is open already. */
export async function playOn(broker: LocalBroker, scenario: Scenario): Promise<Played> {
  const { client, own } = broker;
  const trace = await drive(scenario, {
    client,
    own,
    modelsUrls,
    wait: (ms) => broker.wait(ms),
    settle: () => broker.settle(),
    actOnUserTask: (step, names) => actOnOurUserTask(step, own, names),
    answered: (outcome) => broker.answered(outcome),
    verbs: ownCommands,
    version: 'Millrace',
  });
  await broker.wait(afterwardsMs);
  await broker.settle();
  return { trace, faults: [...broker.faults(), ...broker.leftovers()] };
}
