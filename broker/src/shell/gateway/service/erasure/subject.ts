/** Whose data an erasure is about: a variable and its value. */
import { status } from '../../../../core/protocol/status.ts';
import { comparedForms } from '../../../downstream/read-model/json-value.ts';
import { JsonScan } from '../json-scan.ts';
import { type Refusal, refuse } from '../refusal.ts';

/** Longest name, and longest value, in UTF-16 units. */
const TEXT_LENGTH_MAX = 1_000;
const NUMBER = /^-?\d+(\.\d+)?$/;

export interface Subject {
  readonly name: string;
  /** The value as a business id or a correlation key would have it. */
  readonly text: string;
  /** The JSON texts that match, in their plain forms: the string, and the number if that is written the same. */
  readonly values: readonly string[];
}

/** `json`: a string or a number. No refusal quotes it, because refusals are logged. */
export function subjectOf(name: string, json: string): Subject | Refusal {
  const given = plainOf(json);
  const text = given.startsWith('"') ? (JSON.parse(given) as string) : given;
  if (name === '' || name.length > TEXT_LENGTH_MAX)
    return refuse(status.INVALID_ARGUMENT, `the name of the variable must have 1 to ${TEXT_LENGTH_MAX} characters`);
  if ((!given.startsWith('"') && !NUMBER.test(given)) || text.trim() === '' || text.length > TEXT_LENGTH_MAX)
    return refuse(
      status.INVALID_ARGUMENT,
      `the value must identify a customer: use a number, or a string of 1 to ${TEXT_LENGTH_MAX} characters that is not blank`,
    );
  // "017" and "17.0" are other ids than 17.
  const isNumber = NUMBER.test(text) && plainOf(text) === text;
  return { name, text, values: [JSON.stringify(text), ...(isNumber ? [text] : [])] };
}

/** Whether a JSON object of variables has the subject's variable with its value; undefined if it lacks the variable. */
export function hasSubject(variables: string, { name, values }: Subject): boolean | undefined {
  const value = new JsonScan(variables).members()?.get(name);
  return value === undefined ? undefined : values.includes(plainOf(value));
}

function plainOf(json: string): string {
  return comparedForms(json).plain ?? json;
}
