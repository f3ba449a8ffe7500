/**
 * Makes the text of the compatibility page: facts from the tables that the broker uses, remarks by
 * hand. `npm run generate -- compatibility` writes the page, and a test compares it.
 */
import { readdirSync, readFileSync } from 'node:fs';
import type { Aggregator, HitPolicy } from '../../../broker/src/core/dmn/decision-model.ts';
import { behaviorOf } from '../../../broker/src/core/engine/bpmn/elements/index.ts';
import { processorOf } from '../../../broker/src/core/engine/commands/index.ts';
import { builtinNames } from '../../../broker/src/core/feel/builtins/registry.ts';
import { EVENT_DEFINITIONS, UNSUPPORTED_FLOW_NODES } from '../../../broker/src/core/model/bpmn/vocabulary.ts';
import { type ValueTypeName, valueTypes } from '../../../broker/src/core/protocol/value-types.ts';
import type { ElementType } from '../../../broker/src/core/protocol/values/process-instance.ts';
import { rpcs } from '../../../broker/src/shell/api/zeebe/rpc/rpcs.ts';
import { differenceGroups } from './differences.ts';
import { acceptedPlaces, eventPlaces } from './event-places.ts';
import { elementFiles, elementRemarks, extensionRemarks, idleEvents, type Remark, rpcRemarks } from './remarks.ts';

const readJson = (path: string) =>
  JSON.parse(readFileSync(new URL(`../../conformance/${path}`, import.meta.url), 'utf8')) as Readonly<Record<string, string>>;
const newerFunction = 'a newer built-in function that Zeebe 8.6 lacks';
/** The files of our own services. */
const ownServices = readdirSync(new URL('../../../proto/millrace/v1/', import.meta.url))
  .map((file) => file.replace(/\.proto$/, ''))
  .sort();

type Row = readonly string[];

function table(head: Row, rows: readonly Row[]): string {
  const line = (cells: Row) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
  return [line(head), `|${head.map(() => '---').join('|')}|`, ...rows.map(line)].join('\n');
}

const spoken = (name: string): string => name.toLowerCase().replaceAll('_', ' ');
const pascal = (name: string): string => name.charAt(0).toUpperCase() + name.slice(1);

/** A command the engine has no part for shares the processor of a command that does not exist. */
function isProcessed(command: string | undefined): boolean {
  const [valueType, intent] = (command ?? '').split(' ');
  if (valueType === undefined || intent === undefined) return true;
  return processorOf(valueType as ValueTypeName, intent) !== processorOf('JOB', 'NO_SUCH_INTENT');
}

function rpcTable(): string {
  const rows = Object.entries<Remark>(rpcRemarks).map(([method, { since, command, remark }]) => {
    const state = method in rpcs && isProcessed(command) ? 'yes' : 'UNIMPLEMENTED';
    return [`\`${pascal(method)}\``, state, since, remark];
  });
  return table(['RPC', 'Supported', 'Zeebe since', 'Remarks'], rows);
}

function ownTable(): string {
  const rows = ownServices.flatMap((file) => {
    const text = readFileSync(new URL(`../../../proto/millrace/v1/${file}.proto`, import.meta.url), 'utf8');
    const service = /^service (\w+)/m.exec(text)?.[1] ?? file;
    return [...text.matchAll(/^\s*rpc (\w+)\((stream )?\w+\) returns \((stream )?/gm)].map(([, name, streamIn, streamOut]) => [
      `\`${service}.${name}\``,
      streamIn === undefined ? (streamOut === undefined ? 'unary' : 'server streaming') : 'bidirectional streaming',
    ]);
  });
  return table(['RPC', 'Form'], rows);
}

function elementTable(): string {
  const missing = behaviorOf('UNSPECIFIED');
  const rows = Object.entries(elementRemarks).map(([name, { since, remark }]) => {
    const type = name as ElementType;
    const works = type === 'SEQUENCE_FLOW' || behaviorOf(type) !== missing;
    const file = elementFiles[type];
    return [file === undefined ? spoken(type) : `${file} (${spoken(type)})`, works ? 'yes' : 'refused', since, remark];
  });
  const refused = [...UNSUPPORTED_FLOW_NODES].map((name) => [`\`${name}\``, 'refused', '-', '']);
  const ignored = ['data objects and stores, lanes, pools, annotations', 'ignored', '-', 'They change nothing'];
  return table(['Element', 'Supported', 'Zeebe since', 'Remarks'], [...rows, ...refused, ignored]);
}

function eventTable(): string {
  const rows = [...acceptedPlaces()].map(([definition, accepted]) => {
    const kind = definition.replace('EventDefinition', '');
    const cells = eventPlaces.map((place) => (accepted.has(place) ? (idleEvents.has(`${kind} ${place}`) ? 'no effect' : 'yes') : '-'));
    return [kind === 'conditional' ? `${kind} (8.9)` : kind, ...cells];
  });
  if (rows.length !== EVENT_DEFINITIONS.size + 1) throw new Error('Expected a row for each kind of event, but some are missing');
  return table(['Event', ...eventPlaces], rows);
}

function extensionTable(): string {
  const rows = Object.entries(extensionRemarks).map(([name, { since, remark }]) => [`\`zeebe:${name}\``, since, remark]);
  return table(['Extension', 'Zeebe since', 'Where'], rows);
}

function valueTypeTable(): string {
  // Readers get the events that those of a plain run stand for.
  const { PLAIN_RUN: _, ...visible } = valueTypes;
  const rows = Object.entries(visible).map(([name, { number, intents }]) => [
    `\`${name}\``,
    String(number),
    Object.keys(intents).map(spoken).join(', '),
  ]);
  return table(['Value type', 'Number', 'Intents'], rows);
}

function functionLists(known: Readonly<Record<string, string>>): string {
  const newer = builtinNames().filter(
    (name) => name === 'fromAi' || Object.entries(known).some(([text, reason]) => reason === newerFunction && text.startsWith(`${name}(`)),
  );
  const listed = (names: readonly string[]) => names.map((name) => `\`${name}\``).join(', ');
  const common = builtinNames().filter((name) => !newer.includes(name));
  return `${common.length} functions that Zeebe 8.6 has, too: ${listed(common)}.\n\n${newer.length} newer functions: ${listed(newer)}.`;
}

/** How many expressions are compared, and how those that differ do so. */
function comparedText(known: Readonly<Record<string, string>>): string {
  const { rows } = readJson('feel/expressions.json') as unknown as {
    readonly rows: readonly { readonly of: string; readonly is?: string }[];
  };
  const theirs = new Map(rows.map(({ of, is }) => [of, is]));
  const names = Object.keys(known);
  const refused = names.filter((of) => theirs.get(of) === undefined).length;
  const empty = names.filter((of) => theirs.get(of) === 'null').length;
  return `A test compares ${rows.length} expressions with results that were recorded on Zeebe 8.6. ${names.length} differ, see the
[list](#differences-in-expressions): ${refused} that Zeebe refuses, ${empty} that it answers with null, and ${names.length - refused - empty} with another value.`;
}

const hitPolicies: readonly HitPolicy[] = ['UNIQUE', 'ANY', 'FIRST', 'PRIORITY', 'RULE ORDER', 'OUTPUT ORDER', 'COLLECT'];
const aggregators: readonly Aggregator[] = ['SUM', 'MIN', 'MAX', 'COUNT'];

/** Differences by their reason: one row each, with what shows them. */
function reasonTable(known: Readonly<Record<string, string>>, shownBy: string): string {
  const reasons = [...new Set(Object.values(known))].filter((reason) => reason !== newerFunction);
  const rows = reasons.map((reason) => {
    const shown = Object.keys(known).filter((text) => known[text] === reason);
    return [reason, shown.map((text) => `\`${text}\``).join('<br>')];
  });
  return table(['Difference', shownBy], rows);
}

/** The whole page. */
export function compatibilityPage(): string {
  const feel = readJson('feel/known-differences.json');
  const groups = differenceGroups.map(({ title, rows }) => `### ${title}\n\n${table(['Zeebe 8.6', 'Millrace'], rows)}`);
  return `# Compatibility with Zeebe

Clients for Zeebe 8.6 and later work with Millrace. This page lists every RPC, BPMN element and extension,
and all known differences from Zeebe 8.6.0. "Zeebe since" is the first version of Zeebe that has something;
8.2 means "8.2 or earlier".

\`npm run generate -- compatibility\` generates this page from the code.

## Gateway RPCs

Service \`gateway_protocol.Gateway\`, with all methods and fields of Zeebe 8.9, and the lease tokens and job priorities of 8.10.

${rpcTable()}

The gateway also has \`grpc.health.v1\` and server reflection. It accepts compressed requests (gzip) and
keepalive pings every 30 s.

## Millrace-only services

Package \`millrace.v1\`. Zeebe offers some of this over HTTP.

${ownTable()}

## BPMN elements

"Refused" means that the broker rejects the deployment and names the element.

${elementTable()}

### Events

"No effect" means that the broker accepts the event, as Zeebe does, and continues without doing anything.

${eventTable()}

### Extensions

Extensions of the namespace \`http://camunda.org/schema/zeebe/1.0\`. Others are ignored.

${extensionTable()}

## FEEL

Millrace supports all of FEEL, except number literals with an exponent, which Zeebe 8.6 lacks, too. Numbers
have 34 digits. These parts are newer than Zeebe 8.6:

- types with contents after \`instance of\` and at parameters: \`list<number>\`, \`context<a: string>\`,
  \`function<number>->number\`, \`range<date>\`
- open ranges as values: \`(< 10)\`
- calling the result of an expression
- in DMN files, names of several words without backticks, and types by their name

${functionLists(feel)}

${comparedText(feel)}
Where Zeebe 8.6 and the newest FEEL engine (feel-engine 1.22.1) differ, Millrace does what the newest engine
does. Random expressions are compared with that engine, too ([how](../test/conformance/feel/README.md)).

**Large numbers in variables.** FEEL reads and stores numbers with all their digits, whereas Zeebe keeps the lower
64 bits of a whole number and the nearest double of any other. Only a result that fills all 34 digits, such as that of
\`1 / 3\`, is stored as the nearest double. To keep more of its digits, round it: \`decimal(1 / 3, 30)\`.

## DMN

Supported: decision tables, literal expressions, contexts, lists, relations, invocations, functions, required
decisions and knowledge models, and from DMN 1.4 conditionals, filters and iterations. Hit policies:
${hitPolicies.join(', ')}. Aggregations: ${aggregators.join(', ')}.

| Compatibility kit of DMN (TCK) | Millrace | Zeebe 8.6 |
|---|---|---|
| Level 2 | 126 of 126 | 120 |
| Level 3 | 2,994 of 3,357 | 1,167 |

Not supported: exponents in number literals (\`1e5\`), decisions and files without an id, decision services,
Java functions, imports, and names with special characters.

## Intentional differences

${groups.join('\n\n')}

### Differences in scenarios

These [scenarios](../test/conformance/README.md) have a different result than on Zeebe 8.6.

${reasonTable(readJson('known-differences.json'), 'Scenarios')}

### Differences in expressions

${reasonTable(feel, 'Expressions')}

## Records

Names and numbers of the record types in the log and in \`GET /records\`. Types that Zeebe has, too, have the
same number.

${valueTypeTable()}

## Tested clients

See [Zeebe and Camunda clients](guide/languages.md#zeebe-and-camunda-clients).
`;
}
