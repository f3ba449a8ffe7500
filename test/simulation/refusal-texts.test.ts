/** Brokers and proxies of one build decide by codes and typed reasons: simulations pass with nonsense for the text of every refusal. */
import { beforeEach, describe, expect, vi } from 'vitest';
import type * as LegacyTexts from '../../broker/src/core/protocol/legacy-texts.ts';
import { isProblem, type Problem } from '../../broker/src/core/protocol/problem.ts';
import type { Reason } from '../../broker/src/core/protocol/reasons.ts';
import type * as Records from '../../broker/src/core/protocol/record.ts';
import type * as GrpcErrors from '../../broker/src/shell/api/grpc/grpc-error.ts';
import type * as ForwardMethod from '../../broker/src/shell/gateway/fleet/forward-method.ts';
import type * as Refusals from '../../broker/src/shell/gateway/service/requests/refusal.ts';
import { runSeed as runBrokers } from './brokers/world.ts';
import { MOVING } from './fleet/planted-bugs.ts';
import { runSeed as runFleet } from './fleet/world.ts';
import { testEvent, testPlantedBugs } from './seed-tests.ts';

const build = vi.hoisted(() => ({
  /** The planted bug: a gateway reads the text of a rejection in place of its reason. */
  readsTexts: false,
  /** The reasons whose texts were replaced. */
  garbled: new Set<string | undefined>(),
}));

function garble<Result>(result: Result): Result {
  if (!isProblem<Problem & Pick<Refusals.Refusal, 'reason'>>(result)) return result;
  build.garbled.add(result.reason?.name);
  return { ...result, problem: 'lorem ipsum' };
}

function garbling<Values extends unknown[], Result>(make: (...values: Values) => Result): (...values: Values) => Result {
  return (...values) => garble(make(...values));
}

// Where refusals are made, and where they leave a process.
vi.mock('../../broker/src/core/protocol/record.ts', async (original) => {
  const module = await original<typeof Records>();
  return { ...module, rejection: garbling(module.rejection) };
});
vi.mock('../../broker/src/shell/gateway/service/requests/refusal.ts', async (original) => {
  const module = await original<typeof Refusals>();
  const { refuse, rejected, recordOrRefusal } = module;
  return { ...module, refuse: garbling(refuse), rejected: garbling(rejected), recordOrRefusal: garbling(recordOrRefusal) };
});
vi.mock('../../broker/src/shell/api/grpc/grpc-error.ts', async (original) => {
  const { grpcError } = await original<typeof GrpcErrors>();
  return { grpcError: (refusal: Refusals.Refusal) => grpcError(garble(refusal)) };
});
vi.mock('../../broker/src/shell/gateway/fleet/forward-method.ts', async (original) => {
  const module = await original<typeof ForwardMethod>();
  const responseSerialize: typeof module.forwardMethod.responseSerialize = (response) =>
    module.forwardMethod.responseSerialize({ ...response, answers: response.answers.map((one) => (one.code === 0 ? one : garble(one))) });
  return { ...module, forwardMethod: { ...module.forwardMethod, responseSerialize } };
});
vi.mock('../../broker/src/core/protocol/legacy-texts.ts', async (original) => {
  const module = await original<typeof LegacyTexts>();
  const reasonOfRecord: typeof module.reasonOfRecord = (record) =>
    module.reasonOfRecord(build.readsTexts ? { ...record, typedReason: undefined } : record);
  return { ...module, reasonOfRecord };
});

beforeEach(() => void Object.assign(build, { readsTexts: false, garbled: new Set() }));

/** The list of clusters changes often, while calls with ids arrive. */
const CHANGING = { ...MOVING, proxies: 2, moveRate: 0, strayShare: 0, changeRate: 4, callRate: 10 };
const GROWING = { faultsMs: 3_000, isLong: false, brokers: 3, added: 2, addedAt: 0.1 };

function met(...reasons: readonly Reason['name'][]): () => boolean {
  return () => reasons.every((reason) => build.garbled.has(reason));
}

describe('with nonsense for the texts of refusals', () => {
  testEvent('a fleet changes its list', 1, (seed) => runFleet(seed, CHANGING), met('NO_NEW_INSTANCES', 'NOT_HELD', 'OLD_EPOCH'));
  testEvent('a fleet moves instances', 1, (seed) => runFleet(seed, MOVING), met('MAY_HAVE_MOVED'));
  testEvent('a cluster gets more partitions', 1, (seed) => runBrokers(seed, GROWING), met('WRONG_PARTITION'));

  testPlantedBugs(
    [{ name: 'a gateway branches on the text of a rejection', breaks: /^old key lost/ }],
    (_bug, seed) => {
      build.readsTexts = true;
      return runFleet(seed, MOVING);
    },
    { found: () => expect(build.garbled).toContain('MAY_HAVE_MOVED') },
  );
});
