/**
 * Envelopes in FEEL. The payload codec of an SDK can replace a variable's value with an *envelope*: a JSON object that stands for
 * encrypted, binary or externally stored data (docs/reference/codec-format.md). The broker cannot see that data, so an expression can pass
 * an envelope on, but fails if it reads one.
 */
import { EvaluationError } from './run.ts';
import { type FeelContext, type FeelValue, isContext, type Unreadable } from './value.ts';

/** The only member of an envelope. */
export const ENVELOPE_MEMBER = 'millrace:codec';

const REMEDY = 'An expression can only copy it, or compare it with null. Let a worker return what is needed as a variable of its own';

/** For each built-in function that only passes some arguments on without reading them: the index of the first such argument. */
const FIRST_MOVED: ReadonlyMap<string, number> = new Map([
  ['is defined', 0],
  ['get or else', 0],
  ['append', 1],
  ['insert before', 2],
  ['list replace', 2],
  ['context put', 2],
  ['put', 2],
]);

export class Envelope implements Unreadable {
  readonly kind = 'unreadable';
  readonly json: string;
  /** Says why it cannot be read, and what to do. */
  readonly problem: string;

  constructor(json: string, fields: FeelContext) {
    const form = fields.get('subject') !== undefined ? 'sealed' : fields.get('object') === undefined ? 'binary' : 'stored';
    this.json = json;
    this.problem = `Expected a value that FEEL can read, but it is a ${form} value of the codec. ${REMEDY}`;
  }
}

/** The fields of an envelope; undefined for any other value. */
export function envelopeFields(value: FeelValue): FeelContext | undefined {
  const fields = isContext(value) ? value.get(ENVELOPE_MEMBER) : undefined;
  return fields !== undefined && isContext(fields) && fields.get('v') !== undefined ? fields : undefined;
}

/**
 * Ends the evaluation if the value is an envelope. The failure has the kind `limit`, because a DMN knowledge model turns other failures
 * into null, which would hide the mistake.
 */
export function expectReadable(value: FeelValue): void {
  if (value instanceof Envelope) throw new EvaluationError('limit', value.problem);
}

/** Does the same for the arguments that a built-in function reads. */
export function expectReadableArguments(name: string, values: readonly FeelValue[]): void {
  for (let index = 0; index < values.length; index++) {
    const value = values[index];
    if (value instanceof Envelope && index < (FIRST_MOVED.get(name) ?? values.length)) expectReadable(value);
  }
}
