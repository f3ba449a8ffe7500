/** Waits until a broker has done what it had put off. */
import { setTimeout as wait } from 'node:timers/promises';
import type { BrokerProcess } from '../../support/broker-process.ts';

/** A broker that uses less processor time in so many milliseconds has nothing left to do. After 15 s, new instances leave the memory. */
const REST_MS = 16_000;
const REST_CPU_MICROS = 500_000;
/** A broker that is not at rest after so many of those times is measured as it is. */
const REST_ROUNDS_MAX = 40;

export async function untilAtRest(broker: BrokerProcess): Promise<void> {
  for (let rounds = 0, used = REST_CPU_MICROS; used >= REST_CPU_MICROS && rounds < REST_ROUNDS_MAX; rounds++) {
    const before = broker.cpuMicros();
    await wait(REST_MS);
    used = broker.cpuMicros() - before;
  }
}
