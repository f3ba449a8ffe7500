/** Built-in functions that read and write JSON. They are newer than Zeebe 8.6. */
import { expectReadable } from '../envelope.ts';
import { firstJsonValue, jsonLength, type Single, singleToJson, toJson } from '../json.ts';
import { STRING_LENGTH_MAX } from '../limits.ts';
import { formatNumber } from '../number.ts';
import { formatDateTimeIso, formatTimeIso } from '../temporal.ts';
import { displayText } from '../text.ts';
import { type FeelValue, isNumber, isRange } from '../value.ts';
import { type Builtin, type BuiltinBody, builtin, failed } from './builtin.ts';

const fromText: BuiltinBody = ([text], run) => {
  if (typeof text !== 'string') return undefined;
  run.checkLength(text.length);
  return firstJsonValue(text) ?? failed(run, 'from json', 'Expected a JSON text, but it is none');
};

/** Unlike in a stored variable, a number keeps all its digits and a time its seconds. */
function exactText(value: Single): string {
  expectReadable(value);
  if (isNumber(value)) return formatNumber(value);
  if (value.kind === 'time') return `"${formatTimeIso(value)}"`;
  if (value.kind === 'date-time') return `"${formatDateTimeIso(value)}"`;
  return value.kind === 'function' ? JSON.stringify(displayText(value)) : singleToJson(value);
}

/** A range can be written only if it is the whole value. */
function exactJson(value: FeelValue): string {
  return isRange(value) ? JSON.stringify(displayText(value)) : toJson(value, exactText);
}

/**
 * Above this estimated length, `to json` fails without building the text. The margin is there because the estimate for a one-digit number
 * is 12 times too high.
 */
const ESTIMATED_LENGTH_MAX = 12 * STRING_LENGTH_MAX;

/**
 * Functions that read and write JSON. They return undefined if their arguments have wrong types.
 */
export const jsonBuiltins: readonly Builtin[] = [
  builtin('from json', ['json', 'value'], fromText),
  builtin('to json', 'value', ([value = null], run) => {
    const estimated = jsonLength(value, ESTIMATED_LENGTH_MAX);
    if (estimated > ESTIMATED_LENGTH_MAX) run.checkLength(estimated);
    const text = exactJson(value);
    run.checkLength(text.length);
    return text;
  }),
];
