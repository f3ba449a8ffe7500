/** One run that passes from SDK to SDK. Each replays what the earlier ones wrote and adds the same, and the first one undoes it all. */
import type { Case, CaseEvent, ShortPlan } from './cases.ts';

/** The JSON libraries of the languages write these differently by default, and the digest of a fan-out must not. */
const AWKWARD_INPUT = { name: 'part', z: [1, -2.5, null, true, {}], a: { y: 'é 中 😀 <&> / "\\ \n\u001f\u2028', 9: 0, 10: 0, B: [] } };

const legOf = (key: string): ShortPlan => [
  { step: 'hold', key, undo: true },
  { patched: 'fee', key, branches: [[{ step: 'fee', key, attempts: 2 }], []] },
  { catch: [[{ step: 'card', key, attempts: 1 }], [{ step: 'invoice', key }]] },
  { step: 'ship', key },
  { ctxRace: [[{ receive: ['never'] }], [{ sleep: 'rest', ms: 10 }]] },
  { step: 'tidy', key },
  { ctxAll: [[{ wait: 'reply', key, ms: 10 }], [{ call: 'mail', key }]] },
  { callAll: 'parts', key, inputs: [AWKWARD_INPUT] },
  { step: 'last', key },
  { ctxRace: [[{ receive: ['next', '😀', '～'] }], [{ sleep: 'late', ms: 3_600_000 }]] },
];

const effectsOf = (key: string): string[] => [
  ...['hold', 'fee', 'fee', 'card', 'invoice', 'ship', 'ship', 'tidy'].map((name) => `${name}[${key}]:1`),
  'child mail',
  'child part',
  `last[${key}]:1`,
];

/** `commands` has the worker of each language. The case begins with the first. */
export function relayOf(commands: ReadonlyMap<string, string>): Case {
  const keys = [...commands.keys(), 'again'];
  const workers = [...commands.values()];
  const events = keys.flatMap((key, leg): CaseEvent[] => [
    ...(leg === 0 ? [] : [{ passTo: workers[leg % workers.length] ?? '' }, { send: 'next' }]),
    { await: `last[${key}]:1` },
    { expect: { state: 'sleeping' } },
  ]);
  return {
    title: `one run passes through ${[...commands.keys()].join(', ')}`,
    // A full worker parks at once.
    worker: { slots: 1 },
    plan: keys.flatMap(legOf),
    answers: Object.fromEntries(keys.flatMap((key) => ['fee', 'card', 'ship'].map((name) => [`${name}[${key}]:1`, [503]]))),
    events: [...events, 'cancel'],
    expect: {
      state: 'canceled',
      effects: [...keys.flatMap(effectsOf), ...keys.toReversed().map((key) => `hold[${key}]:1:undo`)].join(', '),
    },
  };
}
