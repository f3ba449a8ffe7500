/** Generates TypeScript code for `millrace types`: unions of the names in BPMN models, and the headers and inputs of each job type. */

import { type JobFacts, type Names, type ProcessFacts, sorted } from './process-facts.ts';
import { stringLiteral } from './source-text.ts';

const NO_FACTS: JobFacts = { elements: [], headers: new Map(), inputs: new Map() };

/** Returns a TypeScript module. Its first line names `source`. */
export function typescriptTypes(facts: ProcessFacts, source: string): string {
  const parts = [
    `// Written by \`millrace types ${source}\`: what the models promise their workers. Do not edit it; run the command again.`,
    ...(facts.open.length === 0 ? [] : [`// Not here, because only an expression knows the name: ${sorted(facts.open).join(', ')}.`]),
    '',
    ...jobTypes(facts.jobs),
    ...union('ProcessId', 'Ids of the processes.', facts.processes),
    ...union('MessageName', 'Messages that start, continue or leave a process.', facts.messages),
    ...union('SignalName', 'Signals that are caught or thrown.', facts.signals),
    ...union('ErrorCode', 'Codes of errors that are caught or thrown.', facts.errors),
  ];
  return `${parts.join('\n').trimEnd()}\n`;
}

function jobTypes(jobs: ReadonlyMap<string, JobFacts>): readonly string[] {
  const entries = sorted(jobs.keys()).flatMap((type) => {
    const { elements, headers, inputs } = jobs.get(type) ?? NO_FACTS;
    return [
      `  /** ${comment(sorted(elements).join(', '))} */`,
      `  readonly ${quoted(type)}: {`,
      `    readonly headers: ${members(headers, elements.length, 'string')};`,
      `    readonly inputs: ${members(inputs, elements.length, 'unknown')};`,
      '  };',
    ];
  });
  const heading =
    '/** Job types with the headers and the input mappings of their elements: `worker<JobTypes>()` wants a handler for each. */';
  return [
    heading,
    entries.length === 0 ? 'export type JobTypes = Record<never, never>;' : 'export interface JobTypes {',
    ...entries,
    ...(entries.length === 0 ? [''] : ['}', '']),
  ];
}

/** Members that some elements do not have are optional. */
function members(counts: ReadonlyMap<string, number>, all: number, type: string): string {
  const texts = sorted(counts.keys()).map((name) => `readonly ${quoted(name)}${counts.get(name) === all ? '' : '?'}: ${type}`);
  return texts.length === 0 ? 'Record<never, never>' : `{ ${texts.join('; ')} }`;
}

function union(name: string, meaning: string, names: Names): readonly string[] {
  const words = sorted(names.keys()).map(quoted);
  return [`/** ${meaning} */`, `export type ${name} = ${words.length === 0 ? 'never' : words.join(' | ')};`, ''];
}

function quoted(name: string): string {
  const inner = stringLiteral(name).slice(1, -1).replaceAll('\\"', '"').replaceAll("'", "\\'");
  return `'${inner}'`;
}

function comment(text: string): string {
  return text.replaceAll('*/', '* /');
}
