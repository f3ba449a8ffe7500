/** Makes constants of proto/text-bounds.json for the broker, and for the outboxes, which check a row without a broker. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './run.mjs';

const SOURCE = 'proto/text-bounds.json';
const MARK = `Code generated from ${SOURCE}. DO NOT EDIT.`;
const OF_ROWS = ['sequenceLengthMax', 'queueLengthMax', 'tagLengthMax', 'tagsMax'];

/** @returns {import('./generated-copies.mjs').Copy[]} */
export function boundCopies() {
  /** @type {{ bounds: Record<string, { lengthMax: number, countMax?: number }> }} */
  const { bounds } = JSON.parse(readFileSync(join(root, SOURCE), 'utf8'));
  const all = Object.entries(bounds).flatMap(([name, { lengthMax, countMax }]) => [
    { name: `${name}LengthMax`, value: lengthMax },
    ...(countMax === undefined ? [] : [{ name: `${name}sMax`, value: countMax }]),
  ]);
  const ofRows = all.filter(({ name }) => OF_ROWS.includes(name));
  const typeScript = (/** @type {typeof all} */ some) => [
    `// ${MARK}`,
    ...some.map(({ name, value }) => `export const ${upper(name)} = ${value};`),
  ];
  const files = {
    'broker/src/core/protocol/gen/text-bounds.ts': typeScript(all),
    'packages/outbox/src/gen/text-bounds.ts': typeScript(ofRows),
    'clients/python/src/millrace/_outbox/text_bounds.py': [
      `# ${MARK}\n# ruff: noqa`,
      ...ofRows.map(({ name, value }) => `${upper(name)} = ${value}`),
    ],
    'clients/go/outbox/text_bounds.gen.go': [
      `// ${MARK}\n\npackage outbox\n`,
      ...ofRows.map(({ name, value }) => `const ${name} = ${value}`),
    ],
    'clients/java/client/src/main/java/dev/millrace/TextBounds.java': [
      `// ${MARK}\npackage dev.millrace;\n\nfinal class TextBounds {`,
      ...ofRows.map(({ name, value }) => `  static final int ${upper(name)} = ${value};`),
      '\n  private TextBounds() {}\n}',
    ],
  };
  return Object.entries(files).map(([path, lines]) => ({ source: SOURCE, path, content: `${lines.join('\n')}\n` }));
}

/** @param {string} name */
function upper(name) {
  return name.replace(/[A-Z]/g, '_$&').toUpperCase();
}
