/**
 * Evaluates the same expressions with the newest FEEL engine, a Java program in engine/, and with
 * ours.
 */
import { spawn, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { compileExpression, compileUnaryTests, type FeelClock } from '../../../broker/src/core/feel/expression.ts';
import { fromJson } from '../../../broker/src/core/feel/json.ts';
import { isContext } from '../../../broker/src/core/feel/value.ts';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import type { Query } from './random-expression.ts';
import { valueText } from './value-text.ts';

const folder = fileURLToPath(new URL('./engine/', import.meta.url));
const libraries = fileURLToPath(new URL('../../../node_modules/.cache/feel-engine', import.meta.url));

/** The clock of both engines. */
const clock: FeelClock = { nowMs: 1_700_000_000_000, zone: 'Europe/Berlin', random: () => 0.5 };

/** Our result, in the notation of value-text.ts. */
export function answerOurs({ of, variables, input }: Query): string {
  const compiled = input === undefined ? compileExpression(of) : compileUnaryTests(of);
  if (isProblem(compiled)) return 'not accepted';
  const scope = fromJson(JSON.stringify(input === undefined ? variables : { ...variables, '?': input }));
  const evaluation = compiled.evaluate({ lookup: (name) => (isContext(scope) ? scope.get(name) : undefined) }, clock);
  return isProblem(evaluation) ? 'not evaluated' : valueText(evaluation.value);
}

/** What the newest engine makes of queries, in their order. Needs Java 25 and Maven. */
export async function answerNewest(queries: readonly Query[]): Promise<readonly string[]> {
  if (!existsSync(libraries)) {
    const copied = spawnSync('mvn', ['-q', '-B', 'dependency:copy-dependencies', `-DoutputDirectory=${libraries}`], {
      cwd: folder,
      stdio: 'inherit',
    });
    if (copied.status !== 0)
      throw new Error('Maven could not fetch the FEEL engine: Java 25, Maven and a repository of packages are needed');
  }
  const java = spawn('java', ['-cp', `${libraries}/*`, `${folder}FeelAnswers.java`], { stdio: ['pipe', 'pipe', 'ignore'] });
  const answers: string[] = [];
  createInterface({ input: java.stdout }).on('line', (line) => answers.push(JSON.parse(line) as string));
  java.stdin.write(`${JSON.stringify({ nowMs: clock.nowMs, zone: clock.zone })}\n`);
  java.stdin.end(queries.map((query) => `${JSON.stringify(query)}\n`).join(''));
  await new Promise((resolve, reject) => java.on('close', resolve).on('error', reject));
  if (answers.length !== queries.length) throw new Error(`The FEEL engine ended after ${answers.length} of ${queries.length} answers`);
  return answers;
}
