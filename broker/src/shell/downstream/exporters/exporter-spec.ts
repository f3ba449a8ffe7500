/** Reads what `--exporter` says: `name:module?option=value&option=value`. */
import type { Problem } from '../../../core/protocol/problem.ts';
import { valueTypes } from '../../../core/protocol/value-types.ts';
import { parseDurationMs } from '../../platform/duration.ts';
import { KEYWORDS, percentDecoded } from './postgres/address.ts';

/** How an exporter begins when the target has no record yet, or when it missed some. */
export const STARTS = ['log', 'now', 'snapshot'] as const;
/** Types of records that an exporter can ask for. */
export const RECORD_TYPE_OPTIONS = ['event', 'command', 'rejection'] as const;

const SEARCH_OPTIONS = ['url', 'prefix', 'retention', 'shards', 'replicas', 'apiKey', 'ca', 'cert', 'key'] as const;
/** The exporters that come with the broker, and the options of each. */
export const BUILT_IN_OPTIONS = {
  'json-lines': ['folder', 'size'],
  postgres: ['url', 'table'],
  opensearch: SEARCH_OPTIONS,
  elasticsearch: SEARCH_OPTIONS,
  kafka: ['brokers', 'topic', 'user', 'password', 'tls', 'mechanism', 'compression', 'ca', 'cert', 'key'],
  webhook: ['url', 'on', 'every', 'noWorkerAfter'],
} as const;
const COMMON_OPTIONS = ['values', 'types', 'start', 'hold', 'callTimeout'];

/** Name of the exporter that writes the read model. */
export const READ_MODEL = 'read-model';

/** The built-in exporter that posts alerts. */
export const ALERTS = 'webhook';

/** Bytes of log that are kept for alerts by default. Other exporters have no bound: a full disk refuses new work instead. */
const ALERTS_HOLD_BYTES = 2 * 1024 ** 3;
/** See {@link ExporterSpec.closeMs}. */
export const CLOSE_MS_DEFAULT = 5_000;
/** See {@link ExporterSpec.callMs}. */
const CALL_MS_DEFAULT = 60_000;
const UNITS: Readonly<Record<string, number>> = { KB: 1024, MB: 1024 ** 2, GB: 1024 ** 3, TB: 1024 ** 4 };

/** One exporter as the user asked for it. */
export interface ExporterSpec {
  readonly name: string;
  /** Name of a built-in exporter, or a module. */
  readonly module: string;
  /**
   * `log`: with the oldest record of the log. `now`: with the next one. `snapshot`: with the state.
   * `history`, for the read model: with the log if it still has all records, else with the state.
   */
  readonly start: (typeof STARTS)[number] | 'history';
  /**
   * Whether each broker exports its replicas into a target of its own, as the read model. Otherwise all
   * share one target, and the leader of a partition exports it.
   */
  readonly isForAllReplicas: boolean;
  /** The log is kept for the exporter up to this size. What it has not read by then is lost for it. */
  readonly holdBytes: number;
  /** Longest wait for the exporter when it closes, in milliseconds. Then its thread is ended. */
  readonly closeMs: number;
  /** Longest time of one call of the exporter, in milliseconds. Then its thread is ended and started again. */
  readonly callMs: number;
  /** Value types to export; all when empty. */
  readonly valueTypes: readonly string[];
  readonly recordTypes: readonly (typeof RECORD_TYPE_OPTIONS)[number][];
  /** The other options, for the exporter itself. */
  readonly options: Readonly<Record<string, string>>;
}

/** Reads one value of `--exporter`, whose general form the caller has checked. Unlike in HTML forms, `+` is no space: passwords have it. */
export function readExporterSpec(text: string): ExporterSpec | Problem {
  const colon = text.indexOf(':');
  const [module = '', query = ''] = splitOnce(text.slice(colon + 1), '?');
  const name = text.slice(0, colon);
  const {
    start = module === ALERTS ? 'now' : 'log',
    hold,
    callTimeout,
    values = module === ALERTS ? 'INCIDENT,RUN,SCHEDULE' : '',
    types = 'event',
    ...options
  } = Object.fromEntries(new URLSearchParams(query.replaceAll('+', '%2B')));
  const holdBytes = hold === undefined ? holdBytesDefault(module) : readBytes(hold);
  if (holdBytes === undefined) return wrong(name, 'hold', hold, 'a size such as 500MB or 10GB');
  const isBuiltIn = Object.hasOwn(BUILT_IN_OPTIONS, module);
  // A module of the user may have an option of this name itself, with values of its own.
  const callMs = callTimeout === undefined ? CALL_MS_DEFAULT : parseDurationMs(callTimeout) || (isBuiltIn ? undefined : CALL_MS_DEFAULT);
  if (callMs === undefined) return wrong(name, 'callTimeout', callTimeout, 'a time such as 30s or 10m');
  if (!isOneOf(STARTS, start)) return wrong(name, 'start', start, `one of ${STARTS.join(', ')}`);
  const wantedTypes = listOf(types);
  if (!wantedTypes.every((type) => isOneOf(RECORD_TYPE_OPTIONS, type)))
    return wrong(name, 'types', types, `a list of ${RECORD_TYPE_OPTIONS.join(', ')}`);
  const wantedValues = listOf(values);
  const unknown = wantedValues.find((type) => !(type in valueTypes));
  if (unknown !== undefined) return wrong(name, 'values', unknown, 'value types such as JOB,INCIDENT');
  const own = isBuiltIn ? withUrlAsWritten(module, options, query) : { ...options, ...(callTimeout === undefined ? {} : { callTimeout }) };
  const problem = unknownOption(name, module, Object.keys(own));
  if (problem !== undefined) return problem;
  return {
    name,
    module,
    start,
    isForAllReplicas: false,
    holdBytes,
    closeMs: CLOSE_MS_DEFAULT,
    callMs,
    valueTypes: wantedValues,
    recordTypes: wantedTypes,
    options: own,
  };
}

/**
 * Restores the option `url` to what the user wrote. A URL has escapes of its own, so the `%2F` in a password must reach the client
 * undecoded. And each `&` in a PostgreSQL or webhook URL has split a parameter off as an option, so those are joined to the URL again.
 */
function withUrlAsWritten(module: string, options: Readonly<Record<string, string>>, query: string): Readonly<Record<string, string>> {
  const { url } = options;
  if (url === undefined) return options;
  const [, head, tail = ''] = /(?:^|&)url=(\w+:\/\/[^/&]*)([^&]*)/.exec(query) ?? [];
  // If the part before the path has `%252F`, the user has encoded the URL once more for this option, so the decoded form is right.
  const written = head === undefined || /%25[0-9a-f]{2}/i.test(head) ? url : head + percentDecoded(tail);
  const isParameter = (option: string): boolean =>
    module === ALERTS
      ? written.includes('?') && !isOneOf(BUILT_IN_OPTIONS.webhook, option)
      : module === 'postgres' && written.includes('://') && Object.hasOwn(KEYWORDS, option);
  const entries = Object.entries(options);
  const parameters = entries.filter(([option]) => isParameter(option)).map(([option, value]) => `${option}=${encodeURIComponent(value)}`);
  const whole = parameters.length === 0 ? written : `${written}${written.includes('?') ? '&' : '?'}${parameters.join('&')}`;
  return { ...Object.fromEntries(entries.filter(([option]) => !isParameter(option))), url: whole };
}

function holdBytesDefault(module: string): number {
  return module === ALERTS ? ALERTS_HOLD_BYTES : Number.POSITIVE_INFINITY;
}

/** A module of the user may have any option. */
function unknownOption(name: string, module: string, given: readonly string[]): Problem | undefined {
  const own: readonly string[] | undefined = new Map(Object.entries(BUILT_IN_OPTIONS)).get(module);
  if (own === undefined) return undefined;
  const unknown = given.find((option) => !own.includes(option));
  if (unknown === undefined) return undefined;
  const known = [...own, ...COMMON_OPTIONS].join(', ');
  return { problem: `exporter '${name}' has no option '${unknown}': use ${known}. Write %26 for an & inside of a value` };
}

/** Reads a size such as `500MB`; undefined if it is not valid. */
export function readBytes(text: string): number | undefined {
  const match = /^(\d{1,15})(KB|MB|GB|TB)$/i.exec(text.trim());
  const unit = UNITS[match?.[2]?.toUpperCase() ?? ''];
  return match === null || unit === undefined ? undefined : Number(match[1]) * unit;
}

function splitOnce(text: string, separator: string): readonly string[] {
  const at = text.indexOf(separator);
  return at < 0 ? [text] : [text.slice(0, at), text.slice(at + 1)];
}

function listOf(text: string): readonly string[] {
  return text === '' ? [] : text.split(',').map((part) => part.trim());
}

function isOneOf<const W extends readonly string[]>(words: W, text: string): text is W[number] {
  return words.includes(text);
}

function wrong(name: string, option: string, found: string | undefined, expected: string): Problem {
  return { problem: `option '${option}' of exporter '${name}' is '${found}': use ${expected}` };
}
