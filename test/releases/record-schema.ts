/** Lists all that a build stores and sends, and finds what has changed since a release without a feature level. */
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Field } from '../../broker/src/core/protocol/field.ts';
import type { ValueType } from '../../broker/src/core/protocol/value-type.ts';

/** What a build declares. Releases without levels lack the optional parts. */
export interface Declarations {
  /** The highest level of the build. */
  readonly level: number;
  readonly valueTypes: Readonly<Record<string, Omit<ValueType<Record<string, number>, unknown>, 'codec'> & { codec: Field<unknown> }>>;
  readonly tables: Readonly<Record<string, number>>;
  /** Constants that mark files and packets, by file and name. */
  readonly formats: Readonly<Record<string, number>>;
  readonly storeFormats?: readonly { readonly level: number; readonly format: number }[] | undefined;
  readonly historyUpgrades?: readonly { readonly level: number; readonly script: string }[] | undefined;
  /** The built-in functions of FEEL. */
  readonly functions?: readonly string[] | undefined;
  readonly functionLevels?: Readonly<Record<string, number>> | undefined;
  readonly requests?: Readonly<Record<string, { readonly level: number }>> | undefined;
}

/** One thing that is stored or sent: its name, what must stay as it is, and its first level. */
type Entry = readonly [name: string, form: string, level: number];

/** The forms of a release by their names. */
export type Schema = Readonly<Record<string, string>>;

/** Reads the declarations of a checkout, from its sources or from its compiled code. */
export async function declarationsIn(folder: string, from: 'src' | 'dist'): Promise<Declarations> {
  const root = join(folder, 'broker', from);
  const files = readdirSync(root, { recursive: true, encoding: 'utf8' }).map((path) => join(root, path));
  // By the end of its path, because releases group their folders differently.
  const load = async <T>(path: string, name: string): Promise<T | undefined> => {
    const file = files.find((each) => each.endsWith(join('/', `${path}.${from === 'src' ? 'ts' : 'js'}`)));
    return file === undefined ? undefined : ((await import(file)) as Record<string, T>)[name];
  };
  return {
    level: (await load<{ max: number }>('core/protocol/levels', 'LEVELS'))?.max ?? 0,
    valueTypes: (await load('core/protocol/value-types', 'valueTypes')) ?? {},
    tables: (await load('core/engine/state/tables', 'TABLES')) ?? {},
    formats: formatsIn(join(folder, 'broker', 'src')),
    storeFormats: await load('store/rocksdb-store', 'STORE_FORMATS'),
    historyUpgrades: await load('read-model/schema', 'UPGRADES'),
    functions: (await load<() => string[]>('core/feel/builtins/registry', 'builtinNames'))?.(),
    functionLevels: await load('core/feel/builtins/registry', 'FUNCTION_LEVELS'),
    requests: await load('peers/requests', 'REQUESTS'),
  };
}

function formatsIn(folder: string): Declarations['formats'] {
  const sources = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((path) => /(?<!\.test|\.suite)\.ts$/.test(path));
  const found = sources
    .sort()
    .flatMap((path) =>
      [...readFileSync(join(folder, path), 'utf8').matchAll(/^(?:export )?const (\w*FORMAT) = (\d+);/gm)].map(
        ([, name, value]) => [`${name} in ${basename(path)}`, Number(value)] as const,
      ),
    );
  return Object.fromEntries(found);
}

export function schemaOf(declarations: Declarations): Schema {
  return Object.fromEntries(entriesOf(declarations).map(([name, form]) => [name, form]));
}

/** Returns what a broker of the release could not read, or what this build could not read of the release. */
export function schemaProblems(accepted: Schema, releasedLevel: number, build: Declarations): readonly string[] {
  const entries = entriesOf(build);
  const next = releasedLevel + 1;
  const problems = entries.flatMap(([name, form, level]) => {
    if (level > build.level) return [`${name} is of level ${level}: raise \`max\` of LEVELS in core/protocol/levels.ts`];
    const released = accepted[name];
    if (released !== undefined && released !== form) return [`${name} was '${released}' and is '${form}': add a new one at level ${next}`];
    if (released === undefined && level < next) return [`${name} is new: mark it with level ${next}, see test/releases/README.md`];
    return [];
  });
  const names = new Set(entries.map(([name]) => name));
  const gone = Object.keys(accepted).filter((name) => !names.has(name));
  return [...problems, ...gone.map((name) => `${name} is gone, and data of the last release has it: put it back`)];
}

function entriesOf({ level, valueTypes, tables, formats, ...optional }: Declarations): Entry[] {
  const { storeFormats = [], historyUpgrades = [], functions = [], functionLevels = {}, requests = {} } = optional;
  // Tables have no mark: only events fill them. They are new if the build has a new level.
  const state = Object.entries(tables).map(([name, number]): Entry => [`table ${name}`, String(number), level]);
  const records = Object.entries(valueTypes).flatMap(([name, { number, intents, codec, level: first = 0, intentLevels = {} }]): Entry[] => [
    [name, String(number), first],
    ...Object.entries(intents).map(([intent, at]): Entry => [`${name} ${intent}`, String(at), Math.max(first, intentLevels[intent] ?? 0)]),
    ...entriesIn(codec, name, first),
  ]);
  // An upgrade from a release without levels is a full stop, with no way back.
  if (level === 0) return [...records, ...state];
  return [
    ...records,
    ...state,
    ...Object.entries(formats).map(([name, format]): Entry => [name, String(format), level]),
    ...storeFormats.map((one): Entry => [`store format ${one.format}`, `level ${one.level}`, one.level]),
    ...historyUpgrades.map(
      (one, index): Entry => [`history upgrade ${index + 1}`, `level ${one.level}, ${one.script.length} characters`, one.level],
    ),
    ...functions.map((name): Entry => [`function ${name}`, '', functionLevels[name] ?? 1]),
    ...Object.entries(requests).map(([name, one]): Entry => [`request ${name}`, '', Math.max(1, one.level)]),
  ];
}

/** `outer`: the level of what the field lies in. */
function entriesIn({ kind, fields, item, enumLevels = {} }: Field<unknown>, path: string, outer: number): Entry[] {
  if (item !== undefined) return entriesIn(item, path, outer);
  const enumValues = /^word\((.*)\)$/.exec(kind)?.[1]?.split('|');
  if (enumValues !== undefined)
    return enumValues.map((enumValue, at) => [`${path} ${enumValue}`, String(at), Math.max(outer, enumLevels[enumValue] ?? 0)]);
  return Object.entries(fields ?? {}).flatMap(([name, field], at) => {
    const level = Math.max(outer, field.level ?? 0);
    const initial = typeof field.initial === 'object' ? '' : ` = ${field.initial as string}`;
    return [[`${path}.${name}`, `${at} ${outlineOf(field)}${initial}`, level], ...entriesIn(field, `${path}.${name}`, level)];
  });
}

/** The kind of a field without the enum values and fields in it, which have entries of their own. */
function outlineOf({ kind, fields, item }: Field<unknown>): string {
  if (fields !== undefined) return 'shape';
  const [name = ''] = kind.split('(');
  return item === undefined ? name : `${name} of ${outlineOf(item)}`;
}
