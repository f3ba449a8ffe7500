/**
 * Generates Java code for `millrace types`: constants for the job types and other names in BPMN models, and a record for each job's inputs.
 */

import { basename } from 'node:path';
import { type JobFacts, type ProcessFacts, sorted } from './process-facts.ts';
import { stringLiteral } from './source-text.ts';
import { UniqueNames, wordsOf } from './unique-names.ts';

const LINE_LENGTH_MAX = 100;

/** Words that cannot name a component of a record. */
const RESERVED = new Set(
  (
    'abstract assert boolean break byte case catch char class const continue default do double else enum extends false final finally float for goto ' +
    'if implements import instanceof int interface long native new null package private protected public return short static strictfp super switch ' +
    'synchronized this throw throws transient true try void volatile while _ clone finalize getClass hashCode notify notifyAll toString wait'
  ).split(' '),
);

/**
 * Returns a Java file as google-java-format would write it, with one class. `out` is the file to write:
 * it names the class, and below `src/main/java` or `src/test/java` its folder names the package.
 */
export function javaTypes(facts: ProcessFacts, source: string, out = 'ProcessTypes.java'): string {
  const folder = /(?:^|[/\\])src[/\\]\w+[/\\]java[/\\](.+)[/\\][^/\\]+$/.exec(out)?.[1];
  const headers = [...facts.jobs.values()].flatMap((job) => [...job.headers.keys()]);
  const className = basename(out, '.java');
  const names = new UniqueNames();
  // A record cannot have the name of a class around it.
  for (const name of [className, 'JobTypes', 'Headers', 'Processes', 'Messages', 'Signals', 'Errors']) names.take(name);
  const records = sorted(facts.jobs.keys()).flatMap((type) => inputs(names, type, facts.jobs.get(type)));
  const needsProperty = records.some((line) => line.includes('@JsonProperty'));
  const parts = [
    `// Written by \`millrace types ${source} --lang java\`. Do not edit it; run the command again.`,
    ...(facts.open.length === 0 ? [] : [`// Not here, because only an expression knows the name: ${sorted(facts.open).join(', ')}.`]),
    ...(folder === undefined ? [''] : [`package ${folder.replace(/[/\\]/g, '.')};`, '']),
    ...(needsProperty ? ['import com.fasterxml.jackson.annotation.JsonProperty;', ''] : []),
    '/** What the models promise their workers. */',
    `public final class ${className} {`,
    `  private ${className}() {}`,
    ...constants('JobTypes', 'Job types: a worker has a handler for each.', facts.jobs.keys()),
    ...constants('Headers', 'Task headers.', headers),
    ...constants('Processes', 'Ids of the processes.', facts.processes.keys()),
    ...constants('Messages', 'Messages that start, continue or leave a process.', facts.messages.keys()),
    ...constants('Signals', 'Signals that are caught or thrown.', facts.signals.keys()),
    ...constants('Errors', 'Codes of errors that are caught or thrown.', facts.errors.keys()),
    ...records,
    '}',
  ];
  return `${parts.join('\n')}\n`;
}

function constants(group: string, meaning: string, texts: Iterable<string>): readonly string[] {
  const values = sorted(texts);
  if (values.length === 0) return [];
  const names = new UniqueNames();
  const lines = values.map((text) => {
    const name = names.take(beginsWithLetter(wordsOf(text).join('_').toUpperCase()));
    return `    public static final String ${name} = ${stringLiteral(text)};`;
  });
  return ['', `  /** ${meaning} */`, `  public static final class ${group} {`, ...lines, '', `    private ${group}() {}`, '  }'];
}

/**
 * Writes the variables of a job type that has input mappings. A job without mappings sees the variables
 * of the process, which no model declares.
 */
function inputs(names: UniqueNames, type: string, job: JobFacts | undefined): readonly string[] {
  if (job === undefined || job.inputs.size === 0) return [];
  const name = names.take(`${beginsWithLetter(wordsOf(type).map(capitalized).join(''))}Input`);
  const componentNames = new UniqueNames();
  const components = sorted(job.inputs.keys()).map((input) => {
    const [first = '', ...rest] = wordsOf(input);
    const camel = beginsWithLetter(first.charAt(0).toLowerCase() + first.slice(1) + rest.map(capitalized).join(''), 'x');
    const component = componentNames.take(RESERVED.has(camel) ? `${camel}Value` : camel);
    return `${component === input ? '' : `@JsonProperty(${stringLiteral(input)}) `}Object ${component}`;
  });
  const start = `  public record ${name}(`;
  const ways = [
    [`${start}${components.join(', ')}) {}`],
    [start, `      ${components.join(', ')}) {}`],
    [start, ...components.map((one, index) => `      ${one}${index + 1 < components.length ? ',' : ') {}'}`)],
  ];
  const lines = ways.find((way) => way.every((line) => line.length <= LINE_LENGTH_MAX)) ?? ways[2] ?? [];
  return ['', `  /** The variables of the jobs at ${comment(sorted(job.elements).join(', '))}. */`, ...lines];
}

function capitalized(word: string): string {
  return word.charAt(0).toUpperCase() + word.slice(1);
}

/** An identifier cannot begin with a digit. */
function beginsWithLetter(name: string, letter = 'X'): string {
  return name.replace(/^(?=\p{N}|$)/u, letter);
}

/** Text that cannot end a comment or begin a tag. */
function comment(text: string): string {
  return text.replaceAll('*/', '* /').replaceAll('@', '&#64;').replaceAll('<', '&lt;');
}
