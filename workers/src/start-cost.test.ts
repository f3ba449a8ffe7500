/**
 * The cost of a worker's start, counted in function calls, which a busy machine does not change.
 * @isolated The counting slows the code of its process.
 */
import { Session } from 'node:inspector/promises';
import { expect, onTestFinished, test } from 'vitest';
import { closed, setUpWorker } from './testing/worker-setup.ts';

async function callsToStart(session: Session, typeCount: number): Promise<number> {
  const { timing, declare } = setUpWorker({ jobStream: true });
  const types = Array.from({ length: typeCount }, (_, index) => `type-${index}`);
  const declared = types.reduce((before, type) => before.task(type, () => ({})), declare());
  // Each take resets the counters.
  await session.post('Profiler.takePreciseCoverage');
  const running = declared.run();
  const { result } = await session.post('Profiler.takePreciseCoverage');
  expect(running.status().clusters[0]?.sources).toHaveLength(typeCount);
  await closed(running.drain(), timing);
  return result.flatMap(({ functions }) => functions).reduce((sum, { ranges }) => sum + (ranges[0]?.count ?? 0), 0);
}

test('the work of a start grows in proportion to the number of job types', async () => {
  const session = new Session();
  session.connect();
  onTestFinished(() => session.disconnect());
  await session.post('Profiler.enable');
  await session.post('Profiler.startPreciseCoverage', { callCount: true });
  const few = await callsToStart(session, 100);
  const many = await callsToStart(session, 1_000);
  expect(many / few).toBeGreaterThan(5);
  expect(many / few).toBeLessThan(15);
});
