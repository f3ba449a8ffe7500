/** Fills the tables of a history with random rows that belong together, and have values that are easily confused. */

import { JOB_VERSION_TAG } from '../../../broker/src/core/protocol/job-definition.ts';
import { wireKey } from '../../../broker/src/core/protocol/key.ts';
import { SUSPENSION_KINDS } from '../../../broker/src/core/protocol/values/suspension.ts';
import { comparedForms } from '../../../broker/src/shell/downstream/read-model/json-value.ts';
import { put, type SqlRow, type SqlValue, type Statement } from '../../../broker/src/shell/downstream/read-model/statements.ts';
import type { Random } from '../../../broker/src/shell/platform/random.ts';
import { chance, pick } from '../../simulation/fuzz/choice.ts';

export const TEXTS = [
  'a',
  'A',
  'ab',
  'a*',
  'a?',
  'a%',
  'a_',
  '[a]',
  'a\\b',
  "it's",
  '?',
  'Müller',
  '😀',
  '\uffee',
  '10',
  '9',
  'x'.repeat(1_100),
];
const LONG = `😀${'y'.repeat(70)}`;
/** Each line is one value in several spellings, or values that are nearly equal. */
export const JSON_TEXTS = [
  ...[
    '"Müller"',
    '"M\\u00fcller"',
    '"M\\u00FCller"',
    '"2027/17"',
    '"2027\\/17"',
    '"a\\\\u0041"',
    '"a\\u0022"',
    '"a\\""',
    '"\\u0000"',
    '"a"',
    '"a "',
  ],
  ...[`"${LONG}"`, `"\\ud83d\\ude00${LONG.slice(2)}"`, `"${LONG}z"`, `"${'z'.repeat(12_000)}"`, '"100"', '""'],
  ...[
    '100',
    '100.0',
    '1e2',
    '1.00E+2',
    '19.9',
    '19.90',
    '199e-1',
    '3',
    '20',
    '0',
    '-0',
    '0.0',
    '0.001',
    '1e-3',
    '-3',
    '-20',
    '-19.90',
    '-0.5',
  ],
  ...['9007199254740992', '9007199254740993', '9007199254740993.0', '0.1', '0.10000000000000000001', '1e300', '-1e-300'],
  ...['true', 'false', 'null', '[]', '{}', '[[]]', '[1,2]', '[2,1]', '[1.0, 2]', '[[1],2]', '[[1,2]]', '["1",2]'],
  ...['{"a":1,"b":"ü"}', '{"b": "\\u00fc", "a": 1.0}', '{"a":"ü","b":1}', '{"a":{"b":1}}', '{"a":{},"b":1}', '{"ab":1}'],
];
export const START_MS = Date.parse('2026-03-01T08:00:00Z');
const ROWS = 8;
const DEFINITIONS = [1, 2, 3, 4];

/** Draws the values of columns. */
class Values {
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  of<T>(values: readonly T[]): T {
    return pick(this.#random, values);
  }

  /** Takes the names of columns by their kind. A question mark behind a name allows null. */
  row(columns: Readonly<Partial<Record<'text' | 'bit' | 'small' | 'time' | 'list' | 'map', string>>>): SqlRow {
    const random = this.#random;
    const draw = {
      text: () => this.of(TEXTS.slice(0, -1)),
      bit: () => random.integer(2),
      small: () => random.integer(4),
      time: () => START_MS + random.integer(4),
      list: () => JSON.stringify([this.of(TEXTS), this.of(TEXTS)].slice(random.integer(2))),
      map: () => JSON.stringify({ a: this.of(TEXTS) }),
    };
    const entries = Object.entries(columns).flatMap(([kind, names]) =>
      names.split(' ').map((name) => [name.replace('?', ''), name.endsWith('?') && chance(random, 0.3) ? null : draw[kind as 'bit']()]),
    );
    return Object.fromEntries(entries) as SqlRow;
  }

  json(column: string, text = this.of(JSON_TEXTS)): SqlRow {
    return { [column]: text, ...comparedForms(text) };
  }
}

type Rows = Readonly<Record<string, readonly SqlRow[]>>;

function rowsFrom(first: number, row: (key: number) => SqlRow, count = ROWS): SqlRow[] {
  return Array.from({ length: count }, (_, index) => ({ key: first + index, ...row(first + index) }));
}

/** What all partitions have. */
export function deployedRows(random: Random): Rows {
  const v = new Values(random);
  const versioned = (id: string) => (key: number) => ({ [id]: v.of(['a', 'A']), version: key, tenant: v.of(['a', 'ab']) });
  const each = (row: (key: number) => SqlRow): SqlRow[] => rowsFrom(1, row, DEFINITIONS.length);
  return {
    definition: each((key) => ({
      ...versioned('process')(key),
      ...v.row({ text: 'name? version_tag?', bit: 'state has_start_form', time: 'deployed' }),
      ...(key === 1 && { name: 'a', version_tag: JOB_VERSION_TAG }),
    })),
    file: each(() => v.row({ text: 'name tenant' })),
    decision: each((key) => ({ ...versioned('decision')(key), requirements: v.of(DEFINITIONS), name: v.of(TEXTS) })),
    requirements: each((key) => ({ ...versioned('requirements')(key), name: v.of(TEXTS) })),
    form: each((key) => ({ ...versioned('form')(key), ...v.row({ text: 'version_tag?' }) })),
    deleted_form: each(versioned('form')),
    resource: each((key) => ({ ...versioned('resource')(key), ...v.row({ text: 'version_tag?' }) })),
  };
}

/** Instances that call each other, with elements inside each other. */
function treeRows(v: Values): { readonly instance: SqlRow[]; readonly element: SqlRow[] } {
  const instance: SqlRow[] = [];
  const element: SqlRow[] = [];
  for (let key = 10; key < 10 + ROWS; key++) {
    const caller = element.length === 0 || v.of([true, false, false]) ? undefined : v.of(element);
    const root = instance.find((one) => one['key'] === caller?.['instance']);
    const [definition, state] = [v.of(DEFINITIONS), v.of([0, 0, 1, 2])];
    instance.push({
      ...v.row({ text: 'process business?', time: 'ended?', bit: 'end_unknown', list: 'tags?' }),
      ended: state === 0 ? null : START_MS + key,
      ...{ key, definition, state, started: START_MS + key - 10, incidents: v.of([0, 1]), flows: v.of(['', '\na', '\nab\nA']) },
      ...{ parent: caller?.['instance'] ?? null, parent_element: caller?.['key'] ?? null, root: root?.['root'] ?? root?.['key'] ?? null },
    });
    for (const own of [key * 10, key * 10 + 1])
      element.push({
        ...v.row({ text: 'element', small: 'type incident?', time: 'started ended?', bit: 'incidents' }),
        ...{ key: own, instance: key, scope: v.of([key, own === key * 10 ? key : own - 1]), definition, state: v.of([state, 1]) },
      });
  }
  return { instance, element };
}

/** The rows of one partition. `all`: the numbers of all partitions; the first one has the batch operations. */
export function partitionRows(random: Random, number: number, all: readonly number[]): Rows {
  const v = new Values(random);
  const { instance, element } = treeRows(v);
  const place = (of = v.of(element)): SqlRow => ({
    ...{
      instance: of['instance'] ?? null,
      element_instance: of['key'] ?? null,
      definition: of['definition'] ?? null,
      element: v.of(TEXTS.slice(0, 4)),
    },
  });
  const remoteKey = (): string => String(wireKey(v.of(all), 10 + random.integer(ROWS)));
  const endOf = (isOpen: boolean): SqlValue => (isOpen ? null : START_MS + random.integer(4));
  const incident = rowsFrom(300, () => {
    const message = v.of(TEXTS);
    return { ...place(), ...v.row({ small: 'job? type', bit: 'state', time: 'created resolved?' }), message, hash: message.length };
  });
  for (const one of instance) if (incident.some((other) => other['instance'] === one['key'] && other['state'] === 0)) one['incidents'] = 1;
  const variable = (key: number): SqlRow => {
    const { instance: owner = null, element_instance: inner = null } = place();
    return {
      instance: owner,
      scope: v.of([owner, inner]),
      name: v.of(['a', 'A']),
      ...v.json('value', JSON_TEXTS[key % JSON_TEXTS.length]),
    };
  };
  const job = (state: number): SqlRow => ({
    ...{
      ...place(),
      state,
      ended: endOf(state !== 1),
      ...v.row({ list: 'tags? failed_workers?', map: 'headers?', bit: 'retried denied?' }),
    },
    ...v.row({ text: 'type worker error_code? error_message? denied_reason?', time: 'deadline? created updated' }),
    ...v.row({ small: 'retries kind listener priority failures? timeouts?' }),
  });
  const task = (state: number): SqlRow => ({
    ...{
      ...place(),
      state,
      ended: endOf(state !== 5),
      ...v.row({ text: 'assignee? external_form?', list: 'groups? users?', map: 'headers?' }),
    },
    ...v.row({ small: 'priority form?', time: 'due? follow_up? created' }),
  });
  const evaluation = (): SqlRow => ({
    ...{ ...v.of([place(), {}]), ...v.json('result'), ...v.row({ list: 'inputs rules', time: 'evaluated', bit: 'state' }) },
    ...v.row({ text: 'decision_id name failure? tenant', small: 'evaluation place decision version type requirements root_decision' }),
  });
  const item = (state: number): SqlRow => ({
    ...{
      operation: 1 + random.integer(3),
      item: remoteKey(),
      instance: remoteKey(),
      state,
      ended: endOf(state === 0),
      ...v.row({ text: 'error?' }),
    },
  });
  const batches = number === all[0] ? ROWS : 0;
  return {
    ...{ instance, element, incident, variable: rowsFrom(1_000, variable, JSON_TEXTS.length) },
    job: rowsFrom(400, () => job(random.integer(4))),
    user_task: rowsFrom(500, () => task(random.integer(6))),
    timer: rowsFrom(600, () => ({ ...place(), ...v.row({ time: 'due', small: 'repetitions' }) })),
    message: rowsFrom(700, () => ({
      ...v.json('variables'),
      ...v.row({ text: 'name correlation message_id? tenant', bit: 'state', time: 'published deadline' }),
    })),
    subscription: rowsFrom(800, () => ({
      ...place(),
      ...v.of([{}, { instance: null }]),
      ...v.row({ text: 'name correlation?', small: 'state', time: 'updated' }),
    })),
    correlation: rowsFrom(900, () => ({
      ...place(),
      message: remoteKey(),
      ...v.row({ text: 'name correlation?', small: 'subscription', time: 'correlated' }),
    })),
    evaluation: rowsFrom(1, evaluation),
    deed: rowsFrom(1, () => ({ target: v.of([5, 10, 100, 300, 400]), ...v.row({ text: 'actor value_type intent refusal?', time: 'at' }) })),
    batch_operation: rowsFrom(
      1,
      () => v.row({ text: 'process? started_by? tenant', map: 'plan', small: 'type state total completed failed', time: 'started ended?' }),
      batches,
    ),
    job_failure: rowsFrom(1, () => ({
      definition: 1,
      ...v.row({ text: 'type worker error_code? error_message?', small: 'failures', time: 'at' }),
    })),
    batch_item: rowsFrom(1, () => item(random.integer(3)), 2 * batches),
  };
}

/** Suspensions of the instances of {@link partitionRows}, of processes and of job types. Only those that have ended say by whom. */
export function suspensionRows(random: Random): Rows {
  const v = new Values(random);
  const suspension = (key: number): SqlRow => {
    const kind = key % SUSPENSION_KINDS.length;
    return {
      ...{ kind, instance: SUSPENSION_KINDS[kind] === 'PROCESS_INSTANCE' ? 10 + random.integer(ROWS) : null },
      ...{ name: v.of(['a', 'A']), tenant: v.of(['a', 'ab']), ...v.row({ text: 'reason started_by?', time: 'started' }) },
      ...(chance(random, 0.3) && v.row({ text: 'ended_by', time: 'ended' })),
    };
  };
  return { suspension: rowsFrom(1, suspension, 2 * ROWS) };
}

/** Jobs with a stack trace, some of an earlier failure, and a progress; log lines; entries; and incidents with conditions. They are like those in `rows`. */
export function causeRows(random: Random, { job = [], incident = [] }: Rows): Rows {
  const v = new Values(random);
  return {
    job: rowsFrom(450, (key) => ({ ...v.of(job), key, ...v.row({ text: 'stack_trace' }), failures: 2, traced_failure: 1 + (key % 2) })).map(
      (row) => ({
        ...row,
        ...v.row({ small: 'attempt? done? total? logged_lines dropped_lines', text: 'progress_message?', time: 'reported? touched?' }),
      }),
    ),
    job_log: rowsFrom(1, () => {
      const { key = null, instance = null, definition = null } = v.of(job);
      return { job: key, instance, definition, level: random.integer(3), ...v.row({ small: 'attempt', text: 'message', time: 'at' }) };
    }),
    job_phase: rowsFrom(1, () => {
      const { key = null, instance = null } = v.of(job);
      const row = v.row({ text: 'worker? error_message?', small: 'phase attempt outcome?', time: 'started ended due?' });
      return { ...row, job: key, instance };
    }),
    journal_entry: rowsFrom(1, () => {
      const { key = null, instance = null } = v.of(job);
      const text = 'name value? failure_type? failure_message? failure_code? target? correlation?';
      const row = v.row({ text, bit: 'is_cut', small: 'kind state occurrence place?', time: 'started ended? due?' });
      return { ...row, job: key, instance, called: v.of([null, instance]) };
    }),
    incident: rowsFrom(350, (key) => ({ ...v.of(incident), key, conditions: v.of(['[]', '[1,2]', '[[]]']) })),
  };
}

export function insertionsOf(rows: Rows): readonly Statement[] {
  return Object.entries(rows).flatMap(([table, all]) => all.map((row) => put(table, ['key'], row)));
}
