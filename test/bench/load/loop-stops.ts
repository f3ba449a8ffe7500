/** Asks a broker that runs with `loop-stops.mjs` how long its event loop stood still. */
import type { BrokerProcess } from '../../support/broker-process.ts';

/** The longest stop of the broker's event loop since the last call, milliseconds. */
export function longestStopMs({ child }: BrokerProcess): Promise<number> {
  return new Promise((done) => {
    const read = (text: unknown): void => {
      const found = /longest stop of the event loop: (\d+) ms/.exec(String(text));
      if (found === null) return;
      child.stderr?.off('data', read);
      done(Number(found[1]));
    };
    child.stderr?.on('data', read);
    child.kill('SIGUSR2');
  });
}
