/** Generates Python code for `millrace types`: literal types for the names in BPMN models, and a TypedDict for each job's inputs. */

import { type JobFacts, type Names, type ProcessFacts, sorted } from './process-facts.ts';
import { stringLiteral } from './source-text.ts';
import { UniqueNames, wordsOf } from './unique-names.ts';

/** Returns a Python module. Its first line names `source`. */
export function pythonTypes(facts: ProcessFacts, source: string): string {
  const parts = [
    `"""Written by \`millrace types ${source} --lang python\`. Do not edit it; run the command again."""`,
    '',
    ...(facts.open.length === 0 ? [] : [`# Not here, because only an expression knows the name: ${sorted(facts.open).join(', ')}.`, '']),
    'from typing import Any, Literal, TypedDict',
    '',
    ...literal('JobType', 'Job types: a worker has a handler for each.', facts.jobs.keys()),
    ...variables(facts.jobs),
    ...names('ProcessId', 'Ids of the processes.', facts.processes),
    ...names('MessageName', 'Messages that start, continue or leave a process.', facts.messages),
    ...names('SignalName', 'Signals that are caught or thrown.', facts.signals),
    ...names('ErrorCode', 'Codes of errors that are caught or thrown.', facts.errors),
  ];
  return `${parts.join('\n').trimEnd()}\n`;
}

/**
 * Writes the variables of each job type that has input mappings. A job without mappings sees the
 * variables of the process, which no model declares.
 */
function variables(jobs: ReadonlyMap<string, JobFacts>): readonly string[] {
  const classNames = new UniqueNames();
  return sorted(jobs.keys()).flatMap((type) => {
    const { elements, headers, inputs } = jobs.get(type) as JobFacts;
    const name = className(type, classNames);
    const meaning = [`Variables of the job type ${type}, at ${sorted(elements).join(', ')}.`];
    if (headers.size > 0) meaning.push(`Headers: ${sorted(headers.keys()).join(', ')}.`);
    const fields = sorted(inputs.keys()).map((input) => `${stringLiteral(input)}: Any`);
    // Only some elements of the type have this input.
    const isPartial = [...inputs.values()].some((count) => count < elements.length);
    const variablesType = `TypedDict(${stringLiteral(name)}, {${fields.join(', ')}}${isPartial ? ', total=False' : ''})`;
    return [`${name} = ${fields.length === 0 ? 'dict[str, Any]' : variablesType}`, documentation(meaning.join(' ')), ''];
  });
}

function names(name: string, meaning: string, values: Names): readonly string[] {
  return values.size === 0 ? [] : literal(name, meaning, values.keys());
}

function literal(name: string, meaning: string, values: Iterable<string>): readonly string[] {
  const texts = sorted(values).map(stringLiteral);
  return texts.length === 0 ? [] : [`${name} = Literal[${texts.join(', ')}]`, documentation(meaning), ''];
}

/** Makes a name such as `ChargeCardVariables`, which no other job type has. */
function className(type: string, names: UniqueNames): string {
  const words = wordsOf(type).map((word) => word.charAt(0).toUpperCase() + word.slice(1));
  return names.take(`${words.join('')}Variables`.replace(/^(?=\p{N})/u, '_'));
}

function documentation(text: string): string {
  return `"""${stringLiteral(text.replaceAll('"', "'")).slice(1, -1)}"""`;
}
