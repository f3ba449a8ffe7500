/**
 * Generates Rust code for `millrace types`: constants for the job types and other names in BPMN models, and a struct for each job's inputs.
 */
import { type JobFacts, type ProcessFacts, sorted } from './process-facts.ts';
import { UniqueNames, wordsOf } from './unique-names.ts';

/** Words that cannot name a field. */
const KEYWORDS = new Set(
  (
    'abstract as async await become box break const continue crate do dyn else enum extern false final fn for gen if impl in let loop macro ' +
    'match mod move mut override priv pub ref return self static struct super trait true try type typeof unsafe unsized use virtual where while yield'
  ).split(' '),
);

/** Returns a Rust module as rustfmt would write it. Its first line names `source`. */
export function rustTypes(facts: ProcessFacts, source: string): string {
  const headers = [...facts.jobs.values()].flatMap((job) => [...job.headers.keys()]);
  const types = new UniqueNames();
  const parts = [
    `//! Written by \`millrace types ${source} --lang rust\`. Do not edit it; run the command again.`,
    ...(facts.open.length === 0
      ? []
      : ['//!', `//! Not here, because only an expression knows the name: ${sorted(facts.open).join(', ')}.`]),
    '#![allow(dead_code)]',
    ...constants('job_types', 'Job types: a worker has a handler for each.', facts.jobs.keys()),
    ...constants('headers', 'Task headers.', headers),
    ...constants('processes', 'Ids of the processes.', facts.processes.keys()),
    ...constants('messages', 'Messages that start, continue or leave a process.', facts.messages.keys()),
    ...constants('signals', 'Signals that are caught or thrown.', facts.signals.keys()),
    ...constants('errors', 'Codes of errors that are caught or thrown.', facts.errors.keys()),
    ...sorted(facts.jobs.keys()).flatMap((type) => inputs(types, type, facts.jobs.get(type))),
  ];
  return `${parts.join('\n')}\n`;
}

function constants(module: string, meaning: string, texts: Iterable<string>): readonly string[] {
  const values = sorted(texts);
  if (values.length === 0) return [];
  const names = new UniqueNames();
  const lines = values.map((text) => `    pub const ${names.take(identifier(text, '_').toUpperCase())}: &str = ${quoted(text)};`);
  return ['', `/// ${meaning}`, `pub mod ${module} {`, ...lines, '}'];
}

/**
 * Writes the variables of a job type that has input mappings. A job without mappings sees the variables
 * of the process, which no model declares.
 */
function inputs(types: UniqueNames, type: string, job: JobFacts | undefined): readonly string[] {
  if (job === undefined || job.inputs.size === 0) return [];
  const name = types.take(`${identifier(capitalized(type), '')}Input`);
  const names = new UniqueNames();
  const fields = sorted(job.inputs.keys()).flatMap((input) => {
    const snake = identifier(input.replace(/(?<=\p{Ll})(?=\p{Lu})/gu, '_'), '_').toLowerCase();
    const field = names.take(KEYWORDS.has(snake) ? `${snake}_` : snake);
    // Only some elements of the type have this input.
    const isOptional = (job.inputs.get(input) ?? 0) < job.elements.length;
    const rules = [...(field === input ? [] : [`rename = ${quoted(input)}`]), ...(isOptional ? ['default'] : [])];
    return [...(rules.length === 0 ? [] : [`    #[serde(${rules.join(', ')})]`]), `    pub ${field}: serde_json::Value,`];
  });
  return [
    '',
    `/// The variables of the jobs at ${sorted(job.elements).join(', ')}.`,
    '#[derive(Debug, Clone, serde::Serialize, serde::Deserialize)]',
    `pub struct ${name} {`,
    ...fields,
    '}',
  ];
}

function capitalized(text: string): string {
  return wordsOf(text)
    .map((word) => word.charAt(0).toUpperCase() + word.slice(1))
    .join(' ');
}

/** Joins the words of a text. An identifier cannot begin with a digit. */
function identifier(text: string, separator: string): string {
  return wordsOf(text)
    .join(separator)
    .replace(/^(?=\p{N}|$)/u, 'X');
}

function quoted(text: string): string {
  return `"${text.replace(/["\\]/g, '\\$&').replace(/[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu, (character) => `\\u{${character.charCodeAt(0).toString(16)}}`)}"`;
}
