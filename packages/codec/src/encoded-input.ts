/**
 * Recognizes variables that a codec has already encoded, such as those of an outbox row, so that they are not encoded twice. Such variables
 * contain "envelopes": JSON objects that stand for an encrypted ("sealed"), offloaded or binary value. A sealed value belongs to a
 * "subject", such as a customer. See "Variables that are encoded already" in docs/reference/codec-format.md.
 */
import { parseJson, stringifyJson } from '@millrace/client/internal';
import { escaped, type Fields, isEnvelopeFields, MEMBER, type Members, unescaped } from './envelope.ts';
import { CodecError } from './errors.ts';
import { isMembers } from './pack.ts';
import type { Subjects } from './subjects.ts';
import { warnOnce } from './warning.ts';

const PACKED_MEMBER = escaped(MEMBER);

/**
 * `packed` is a JSON copy of the variables, in which the member name of each envelope is escaped. If they are already encoded, this returns
 * them without the escapes; otherwise undefined. Throws for a sealed envelope of a subject that the variables do not name.
 */
export function asEncoded(packed: Members, subjects: Subjects): Members | undefined {
  let [hasEnvelope, isEncoded] = [false, false];
  const visit = (part: unknown, name: string, around: string | undefined): void => {
    if (Array.isArray(part)) for (const item of part) visit(item, name, around);
    if (!isMembers(part)) return;
    const fields = part[PACKED_MEMBER];
    if (fields !== undefined && isEnvelopeFields(fields)) {
      checkPlace(fields, name, around, subjects);
      hasEnvelope = true;
      isEncoded ||= (fields.subject ?? fields.object) !== undefined || 'encoded' in fields;
      return;
    }
    const nearest = subjects.namedBy(part) ?? around;
    for (const [member, value] of Object.entries(part)) visit(value, member, nearest);
  };
  visit(packed, '', undefined);
  if (hasEnvelope && !isEncoded)
    warnOnce(
      'MILLRACE_CODEC_ENVELOPE_AS_DATA',
      'The envelope of a binary value is sent as data. To send its bytes, use codec.decode first',
    );
  return isEncoded ? (parseJson(stringifyJson(withGivenNames(packed)) ?? '{}') as Members) : undefined;
}

/** Whoever can enter data must not get the value of another subject opened as their own. */
function checkPlace({ subject }: Fields, name: string, around: string | undefined, subjects: Subjects): void {
  if (subject === undefined || (around === undefined ? subjects.isSealed(name) : around === subject)) return;
  const problem = `Expected a plain value in '${name}', but got one that is sealed for a subject that the variables do not name`;
  throw new CodecError('no-subject', `${problem}. If you trust it, open it with codec.decode first`);
}

function withGivenNames(part: unknown): unknown {
  if (Array.isArray(part)) return part.map(withGivenNames);
  return isMembers(part) ? Object.fromEntries(Object.entries(part).map(([name, value]) => [unescaped(name), withGivenNames(value)])) : part;
}
