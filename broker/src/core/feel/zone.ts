/** Time zones: fixed offsets and IANA names. The platform provides the table of zones. */

/** The zone of a value: its current offset, and its name if it has one. */
export interface Zone {
  readonly offsetSeconds: number;
  readonly id: string | undefined;
}

const OFFSET_FORM = /^([+-])(\d{2}):?(\d{2})?(?::?(\d{2}))?$/;

/** Seconds of `Z`, `+01:00`, `-0530`, `+01:00:30`; undefined if the text is no offset up to 18 hours. */
export function parseOffset(text: string): number | undefined {
  if (text === 'Z') return 0;
  const match = OFFSET_FORM.exec(text);
  if (match === null) return undefined;
  const minutes = Number(match[3] ?? 0);
  const seconds = Number(match[4] ?? 0);
  const total = Number(match[2]) * 3600 + minutes * 60 + seconds;
  if (minutes > 59 || seconds > 59 || total > 18 * 3600) return undefined;
  return match[1] === '-' ? 0 - total : total;
}

/** `Z`, `+01:00` or `+01:00:30`. */
export function formatOffset(offsetSeconds: number): string {
  if (offsetSeconds === 0) return 'Z';
  const total = Math.abs(offsetSeconds);
  const two = (n: number): string => String(n).padStart(2, '0');
  const seconds = total % 60 === 0 ? '' : `:${two(total % 60)}`;
  return `${offsetSeconds < 0 ? '-' : '+'}${two(Math.floor(total / 3600))}:${two(Math.floor(total / 60) % 60)}${seconds}`;
}

const ID_FORM = /^[A-Z][A-Za-z0-9~._+:-]*(?:\/[A-Z0-9][A-Za-z0-9~._+-]*)*$/;

/** Abbreviations that mean several zones. Java refuses them, too. */
const AMBIGUOUS_IDS = new Set(
  'ACT AET AGT ART AST BET BST CAT CNT CST CTT EAT ECT EST HST IET IST JST MIT MST NET NST PLT PNT PRT PST SST VST'.split(' '),
);

/** Whether the platform knows a zone of that name (`Europe/Berlin`, `UTC`, `GMT`). */
export function isZoneId(id: string): boolean {
  return ID_FORM.test(id) && !AMBIGUOUS_IDS.has(id) && (fixedOffset(id) !== undefined || tableOffset(id, 0) !== undefined);
}

/** Names such as `UTC`, `GMT+01:00` mean a fixed offset. */
function fixedOffset(id: string): number | undefined {
  if (id === 'UTC' || id === 'GMT' || id === 'UT') return 0;
  const match = /^(?:UTC|GMT|UT)([+-].*)$/.exec(id);
  if (match === null) return undefined;
  return parseOffset(match[1] ?? '');
}

/** The offset of a named zone at an instant in epoch seconds. */
export function offsetAt(id: string, epochSeconds: number): number {
  return fixedOffset(id) ?? tableOffset(id, epochSeconds) ?? 0;
}

/** Names that IANA has withdrawn, with their nearest zones. Temporal lacks them, but stored models and schedules may have them. */
const WITHDRAWN_IDS: ReadonlyMap<string, string> = new Map([
  ['Canada/East-Saskatchewan', 'America/Regina'],
  ['US/Pacific-New', 'America/Los_Angeles'],
  ['SystemV/AST4ADT', 'America/Halifax'],
  ['SystemV/YST9YDT', 'America/Anchorage'],
  ...['EST5EDT', 'CST6CDT', 'MST7MDT', 'PST8PDT'].map((id) => [`SystemV/${id}`, id] as const),
  ...['AST4', 'EST5', 'CST6', 'MST7', 'PST8', 'YST9', 'HST10'].map((id) => [`SystemV/${id}`, `Etc/GMT+${id.slice(3)}`] as const),
]);

/** Undefined if the platform has no zone of that name. */
function tableOffset(id: string, epochSeconds: number): number | undefined {
  try {
    const nanoseconds = BigInt(Math.floor(withinTable(epochSeconds))) * 1_000_000_000n;
    return new Temporal.ZonedDateTime(nanoseconds, WITHDRAWN_IDS.get(id) ?? id).offsetNanoseconds / 1e9;
  } catch {
    return undefined;
  }
}

/** Greatest distance of a date from 1970 on this platform, in seconds. */
const TABLE_SECONDS_MAX = 8.64e12;
/** The calendar repeats after 400 years. Seconds. */
const CALENDAR_CYCLE_SECONDS = 146_097 * 86_400;

/**
 * An instant that the platform supports and that has the same offset. The last rules of a zone
 * continue for ever, and so does its first offset.
 */
function withinTable(epochSeconds: number): number {
  if (epochSeconds <= TABLE_SECONDS_MAX) return Math.max(-TABLE_SECONDS_MAX, epochSeconds);
  return epochSeconds - Math.ceil((epochSeconds - TABLE_SECONDS_MAX) / CALENDAR_CYCLE_SECONDS) * CALENDAR_CYCLE_SECONDS;
}

/** How to read a local time in a zone. */
export interface ResolvedLocal {
  /** Seconds to add: 0, or the length of the gap if the zone skips the local time. */
  readonly shiftSeconds: number;
  readonly offsetSeconds: number;
}

/**
 * Finds the offset of a local time. If it occurs twice, the earlier one counts. If it does not
 * occur, it is moved forward by the gap.
 */
export function resolveLocal(id: string, localSeconds: number): ResolvedLocal {
  const before = offsetAt(id, localSeconds - 86_400);
  const after = offsetAt(id, localSeconds + 86_400);
  if (before === after || offsetAt(id, localSeconds - before) === before) return { shiftSeconds: 0, offsetSeconds: before };
  if (offsetAt(id, localSeconds - after) === after) return { shiftSeconds: 0, offsetSeconds: after };
  return { shiftSeconds: after - before, offsetSeconds: after };
}
