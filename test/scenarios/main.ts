/**
 * `npm test -- scenario FILE ...` runs files of scenarios, prints what happened, and ends with 1 if
 * something is wrong. REWRITE=1 writes the expected results anew; EVENTS=1 prints the events, too.
 */
import { pathToFileURL } from 'node:url';
import { resultOf } from '../conformance/runner/result.ts';
import type { TracedStep } from '../conformance/runner/trace.ts';
import { readScenarioFile } from './expectation.ts';
import { judge } from './judge.ts';
import { rewrite } from './rewrite.ts';

const { REWRITE, EVENTS } = process.env;
let failed = 0;
let played = 0;

function printStep(step: TracedStep): void {
  console.log(`       ${step.step}`);
  const result = resultOf(step);
  if (result !== '') console.log(`         -> ${result}${step.message === undefined ? '' : `: ${step.message}`}`);
  if (EVENTS === '1') for (const event of step.events) console.log(`            ${JSON.stringify(event)}`);
}

const paths = process.argv.slice(2);
if (paths.length === 0) {
  console.error('Expected one or more .scenario files, but got none.');
  process.exit(2);
}

for (const path of paths) {
  const read = await readScenarioFile(pathToFileURL(path));
  const file = REWRITE === '1' ? await rewrite(read) : read;
  for (const scenario of file.scenarios) {
    const { trace, complaints } = await judge(file, scenario);
    played += 1;
    failed += complaints.length > 0 ? 1 : 0;
    console.log(`${complaints.length === 0 ? 'ok  ' : 'FAIL'} ${file.group}/${scenario.name}: ${scenario.about}`);
    for (const step of trace.steps) printStep(step);
    for (const complaint of complaints) console.log(`     ${complaint.replaceAll('\n', '\n     ')}`);
  }
}
console.log(`${played - failed} of ${played} scenarios as expected`);
process.exitCode = failed === 0 ? 0 : 1;
