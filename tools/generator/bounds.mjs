/** Makes constants of proto/bounds.json for the broker, for workers, and for the outboxes and the Django app, which check a job before a commit. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../support/run.mjs';

const SOURCE = 'proto/bounds.json';
const MARK = `Code generated from ${SOURCE}. DO NOT EDIT.`;
const OF_ROWS = ['jobTypeLengthMax', 'idLengthMax', 'sequenceLengthMax', 'queueLengthMax', 'tagLengthMax', 'tagsMax', 'timeMsMax'];
const OF_DJANGO = ['inputBytesMax', 'integerMax', 'requestIdLengthMax'];
const OF_WORKERS = ['outputNameLengthMax', 'outputBytesMax', 'outputsPerCallMax', 'outputRepetitionMax'];

/**
 * @typedef {object} Bounds
 * @property {Record<string, { lengthMax: number, countMax?: number }>} texts
 * @property {Record<string, { value: number | string }>} numbers
 * @property {{ with: string[][], without: string[], problem: string }[]} conflicts
 */

/** @returns {import('./generated-copies.mjs').Copy[]} */
export function boundCopies() {
  /** @type {Bounds} */
  const { texts, numbers, conflicts } = JSON.parse(readFileSync(join(root, SOURCE), 'utf8'));
  const ofTexts = Object.entries(texts).flatMap(([name, { lengthMax, countMax }]) => [
    { name: `${name}LengthMax`, value: lengthMax },
    ...(countMax === undefined ? [] : [{ name: `${name}sMax`, value: countMax }]),
  ]);
  const all = [...ofTexts, ...Object.entries(numbers).map(([name, { value }]) => ({ name, value }))];
  const [ofRows = [], ofDjango = [], ofWorkers = []] = [OF_ROWS, OF_DJANGO, OF_WORKERS].map((names) =>
    all.filter(({ name }) => names.includes(name)),
  );
  const rows = conflicts.map((conflict) => `    ${JSON.stringify(conflict)},`);
  const typeScript = (/** @type {typeof all} */ some) => [
    `// ${MARK}`,
    ...some.map(({ name, value }) => `export const ${upper(name)} = ${JSON.stringify(value)};`),
  ];
  const go = (/** @type {string} */ folder, /** @type {typeof all} */ some) => [
    `// ${MARK}\n\npackage ${folder}\n`,
    ...some.map(({ name, value }) => `const ${name} = ${value}`),
  ];
  const files = {
    'broker/src/core/protocol/gen/bounds.ts': [...typeScript(all), 'export const CONFLICTS = [', ...rows, '] as const;'],
    'packages/outbox/src/gen/bounds.ts': typeScript(ofRows),
    'workers/src/gen/bounds.ts': typeScript(ofWorkers),
    'clients/python/src/millrace/_bounds.py': [
      `# ${MARK}\n# ruff: noqa\n# fmt: off\nfrom typing import Any\n`,
      ...[...ofRows, ...ofDjango, ...ofWorkers].map(({ name, value }) => `${upper(name)} = ${value}`),
      'CONFLICTS: list[dict[str, Any]] = [',
      ...rows,
      ']',
    ],
    'clients/go/outbox/bounds.gen.go': go('outbox', ofRows),
    'clients/go/internal/memory/bounds.gen.go': go(
      'memory',
      all.filter(({ name }) => name === 'inputBytesMax'),
    ),
    'clients/go/worker/bounds.gen.go': go('worker', ofWorkers),
    'clients/rust/src/worker/bounds.rs': [
      `// ${MARK}`,
      ...ofWorkers.map(
        ({ name, value }) =>
          `pub(super) const ${upper(name)}: ${name === 'outputRepetitionMax' ? 'u32' : 'usize'} = ${Number(value).toLocaleString('en').replaceAll(',', '_')};`,
      ),
    ],
    'clients/java/client/src/main/java/dev/millrace/Bounds.java': [
      `// ${MARK}\npackage dev.millrace;\n\nfinal class Bounds {`,
      ...[...ofRows, ...ofWorkers].map(({ name, value }) =>
        value === (Number(value) | 0) ? `  static final int ${upper(name)} = ${value};` : `  static final long ${upper(name)} = ${value}L;`,
      ),
      '\n  private Bounds() {}\n}',
    ],
  };
  return Object.entries(files).map(([path, lines]) => ({ source: SOURCE, path, content: `${lines.join('\n')}\n` }));
}

/** @param {string} name */
function upper(name) {
  return name.replace(/[A-Z]/g, '_$&').toUpperCase();
}
