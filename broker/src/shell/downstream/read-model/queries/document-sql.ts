/**
 * Cheap SQL conditions that narrow a search of variables to few documents. A document is the whole input or result of an enqueued job,
 * stored as one row of JSON, and a substring search in it costs much less than parsing it. `x.pack` is the document's key. A document with
 * `plains` has values that are not in canonical form, so a substring search cannot rule it out.
 */
import { RESULT_VARIABLE } from '../../../../core/protocol/job-definition.ts';
import { DOCUMENT_VARIABLES } from '../run-documents.ts';
import { globOf } from '../sqlite-dialect.ts';
import type { Sql } from '../statements.ts';
import { joined } from './conditions.ts';
import type { SharedRows } from './pack-sql.ts';
import { equalScalar } from './variable-sql.ts';

/** Most names that are looked for in the text. */
const NAMES_MAX = 3;

const documentAt = (key: string): string => `(SELECT max(o.key) FROM run_document o WHERE o.key <= ${key})`;

export const documentRows: SharedRows = {
  variables: () => DOCUMENT_VARIABLES,
  withKeys: (keys) => ({ text: `x.pack IN (SELECT ${documentAt('m.value')} FROM json_each(?) m)`, parameters: [JSON.stringify(keys)] }),
  from: (key, isDown) => ({ text: isDown ? 'x.pack <= ?' : `x.pack >= coalesce(${documentAt('?')}, 0)`, parameters: [key] }),
  withContent(names, tests) {
    const [pattern] = tests.flatMap((test) => (test.operator === '$like' ? [`*${globOf(test.text)}*`] : []));
    if (pattern !== undefined) return { text: '(x.plains IS NOT NULL OR x.document GLOB ?)', parameters: [pattern] };
    const equal = equalScalar(tests);
    if (names === undefined || names.length > NAMES_MAX) return equal === undefined ? undefined : mayHaveMember('', equal);
    return joined(
      'OR',
      names.map((name) => mayHaveMember(String(name), equal)),
    );
  },
};

/** True at least for the documents `x` that have this variable. It may also match one whose name merely ends with `name`. */
export function mayHaveMember(name: string, plain = ''): Sql {
  if (name === RESULT_VARIABLE) return { text: 'x.pack != x.instance + 1', parameters: [] };
  return { text: '(x.plains IS NOT NULL OR instr(x.document, ?) > 0)', parameters: [`${name}":${plain}`] };
}
