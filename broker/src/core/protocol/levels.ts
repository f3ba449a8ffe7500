/**
 * Feature levels: which records a cluster may write. While its brokers have different builds, it writes only what all
 * of them can read. The codec does not protect an older reader: it drops unknown fields, and misreads unknown enum values.
 */
import { type Field, isUnset } from './field.ts';
import type { AnyCommand, AnyRecord } from './record.ts';
import type { ValueTypeLevels } from './value-type.ts';
import { valueTypes } from './value-types.ts';

/** The level that is assumed for a log that records none. Such a log replays like one of level 1, the first level with rolling upgrades. */
export const FIRST_LEVEL = 1;

/** The lowest and the highest level at which a build processes commands. Stored data of a lower level is raised to `min`. */
export interface LevelRange {
  readonly min: number;
  readonly max: number;
}

/** A part of a record that needs a level. */
export interface Feature {
  /** Such as "the field JOB.priority". */
  readonly name: string;
  readonly level: number;
}

/** The levels of a build. */
export interface FeatureLevels extends LevelRange {
  /** Returns a part of the record that needs a higher level than `level`; undefined if there is none. */
  above(level: number, record: Pick<AnyCommand, 'valueType' | 'intent' | 'value'>): Feature | undefined;
}

/** The software of a broker or a gateway. Tests and the simulator pass their own. */
export interface Build {
  /** Equal only in builds that process all commands alike. At most 255 ASCII characters. */
  readonly id: string;
  readonly levels: FeatureLevels;
}

type Declarations = Readonly<Record<string, ValueTypeLevels & { readonly codec: Field<unknown> }>>;
type Search = (level: number, value: unknown) => Feature | undefined;

/** Makes the levels of a build from its range and its value types. */
export function featureLevels({ min, max }: LevelRange, types: Declarations = valueTypes): FeatureLevels {
  const searches = new Map(Object.entries(types).map(([name, { codec }]) => [name, searchIn(codec, name)]));
  return {
    min,
    max,
    above(level, { valueType, intent, value }) {
      // Every command passes here, and outside of an upgrade this is all that it costs.
      if (level >= max) return undefined;
      const { level: typeLevel = 0, intentLevels } = types[valueType] ?? {};
      if (typeLevel > level) return { name: `the record type ${valueType}`, level: typeLevel };
      const intentLevel = intentLevels?.[intent] ?? 0;
      if (intentLevel > level) return { name: `${valueType} ${intent}`, level: intentLevel };
      return searches.get(valueType)?.(level, value);
    },
  };
}

/** The levels of this build. The first change of what is stored or sent after a release raises `max`. */
export const LEVELS: FeatureLevels = featureLevels({ min: 5, max: 6 });

/** Says why a feature cannot be used at a level, and what helps. */
export function levelProblem({ name, level }: Feature, inForce: number): string {
  return `Expected feature level ${level} for ${name}, but the cluster is at level ${inForce}: upgrade all brokers and gateways, then run 'millrace admin finalize'`;
}

/**
 * Returns the answer to a command that needs a higher level than `inForce`; undefined if it does not. This rejection is never written to
 * the log.
 */
export function levelRejection(levels: FeatureLevels, inForce: number, command: AnyCommand): AnyRecord | undefined {
  const feature = levels.above(inForce, command);
  if (feature === undefined) return undefined;
  const unwritten = { position: 0, sourcePosition: -1, timestampMs: 0, operationReference: -1, requestId: 0 };
  const rejectionReason = levelProblem(feature, inForce);
  return { ...unwritten, ...command, recordType: 'COMMAND_REJECTION', rejectionType: 'INVALID_STATE', rejectionReason };
}

/** Returns a range as people read it: "1", or "1 to 2". */
export function rangeText({ min, max }: LevelRange): string {
  return min === max ? String(max) : `${min} to ${max}`;
}

/** Returns the search for features in the values of a field; undefined if all of them are of the first level. */
function searchIn(field: Field<unknown>, path: string): Search | undefined {
  const inner = innerSearchIn(field, path);
  const { level: first = 0 } = field;
  if (first <= FIRST_LEVEL) return inner;
  return (level, value) => (first > level && !isUnset(field, value) ? { name: `the field ${path}`, level: first } : inner?.(level, value));
}

function innerSearchIn({ fields = {}, item, enumLevels }: Field<unknown>, path: string): Search | undefined {
  if (enumLevels !== undefined)
    return (level, enumValue) => {
      const first = enumLevels[enumValue as string] ?? 0;
      return first > level ? { name: `${enumValue as string} in ${path}`, level: first } : undefined;
    };
  if (item !== undefined) {
    const search = searchIn(item, path);
    return search && ((level, items) => firstOf(Object.values(items as object), (one) => search(level, one)));
  }
  const members = Object.entries(fields).flatMap(([name, member]) => {
    const search = searchIn(member, `${path}.${name}`);
    return search === undefined ? [] : [{ name, search }];
  });
  if (members.length === 0) return undefined;
  return (level, value) => firstOf(members, ({ name, search }) => search(level, (value as Record<string, unknown>)[name]));
}

function firstOf<T>(items: readonly T[], search: (item: T) => Feature | undefined): Feature | undefined {
  for (const item of items) {
    const found = search(item);
    if (found !== undefined) return found;
  }
  return undefined;
}
