/**
 * Keeps a caller without the payload codec, such as the web page or the command line, from replacing a sealed value with a readable one.
 * The codec of an SDK seals a value by encrypting it into an envelope, a JSON object with a reserved member.
 */
import { ENVELOPE_MEMBER } from '../../feel/envelope.ts';
import { documentMembers } from '../../protocol/document.ts';
import { counterOfKey, NO_KEY, partitionOfKey } from '../../protocol/key.ts';
import { type AnyCommand, type AnyRecord, type Rejection, rejection } from '../../protocol/record.ts';
import { isAllowed } from '../../protocol/values/schedule.ts';
import type { Processing } from '../processing/processing.ts';
import { nestedScopes } from '../processing/variables.ts';
import { openRun, openRunsWith } from '../runs/open-run.ts';

type Member = readonly [name: string, value: unknown];
type Members = Readonly<Record<string, unknown>>;

/**
 * Says why the JSON object `given` must not replace `stored`; undefined if it may. A codec seals by name at any depth, so a name that is
 * sealed in `stored` must be an envelope or null wherever `given` has it.
 */
export function unsealingProblem(stored: string, given: string): string | undefined {
  if (!stored.includes(ENVELOPE_MEMBER)) return undefined;
  const before = [...membersOf(JSON.parse(stored))];
  const sealed = new Set(before.filter(([, value]) => fieldsOf(value)?.['subject'] !== undefined).map(([name]) => name));
  // An expression can put a plain value beside a sealed one of the same name, and both may be sent back as they are.
  for (const member of before) if (isPlain(member)) sealed.delete(member[0]);
  const [name] = membersOf(JSON.parse(given)).find((member) => sealed.has(member[0]) && isPlain(member)) ?? [];
  if (name === undefined) return undefined;
  return `Expected '${name}' to stay sealed, but its new value would be stored in plain: leave it as it is, or send it through an SDK with the codec. If it is no secret any more, set it to null first`;
}

/** The same for one variable and two JSON values. */
export function unsealingOfVariable(name: string, stored: string, given: string): string | undefined {
  const member = JSON.stringify(name);
  return unsealingProblem(`{${member}:${stored}}`, `{${member}:${given}}`);
}

/** The JSON object with which a command replaces variables; empty if it is no such command. */
export function replacingVariables(command: AnyCommand): string {
  switch (command.valueType) {
    case 'VARIABLE_DOCUMENT':
      return command.value.variables;
    case 'USER_TASK':
      return command.intent === 'COMPLETE' ? command.value.variables : '';
    case 'RUN':
      return command.value.newInput;
    default:
      return '';
  }
}

/**
 * The same, and also the variables of a message or of a job's outcome. These are checked only before the append, and only on request:
 * workers, partitions and clusters send them too, and would repeat or lose work if processing rejected them.
 */
export function screenedVariables(command: AnyCommand): string {
  const isOffered = command.valueType === 'JOB' || command.valueType === 'MESSAGE' || command.valueType === 'MESSAGE_CORRELATION';
  if (!isOffered) return replacingVariables(command);
  return command.value.variables === '{}' ? '' : command.value.variables;
}

/** Refuses a command whose variables, the JSON object `given`, would unseal those of the same names in its scopes, or above them. */
export function refuseUnsealing(p: Processing, given = replacingVariables(p.command)): Rejection | undefined {
  if (given === '') return undefined;
  const scopes = new Set(scopesOf(p, p.command));
  for (const key of scopes) {
    const parentKey = p.state.elements.flowScopeOf(key);
    if (parentKey >= 0) scopes.add(parentKey);
  }
  for (const { name, value } of documentMembers(given))
    for (const key of scopes) {
      const stored = p.state.variables.get(key, name)?.value;
      if (stored === undefined) continue;
      const problem = unsealingOfVariable(name, stored, value);
      if (problem !== undefined) return rejection('INVALID_ARGUMENT', problem);
    }
  return undefined;
}

function scopesOf(p: Processing, command: AnyRecord): readonly number[] {
  if (command.valueType === 'VARIABLE_DOCUMENT') {
    const { scopeKey, replacesNested } = command.value;
    return replacesNested && p.state.elements.get(scopeKey) !== undefined ? nestedScopes(p, scopeKey) : [scopeKey];
  }
  if (command.valueType === 'MESSAGE' || command.valueType === 'MESSAGE_CORRELATION') {
    const { tenantId, name, correlationKey } = command.value;
    return p.state.messageSubscriptions
      .firstFreeOfEach(tenantId, name, correlationKey)
      .flatMap(({ elementInstanceKey: key }) => (partitionOfKey(key) === p.config.partition ? counterOfKey(key) : []));
  }
  if (command.valueType === 'JOB') return [p.state.jobs.get(command.key)?.value.elementInstanceKey ?? NO_KEY];
  if (command.valueType !== 'RUN') return [p.state.userTasks.get(command.key)?.value.elementInstanceKey ?? NO_KEY];
  const { key, value: asked } = command;
  return [openRun(p, key), ...(asked.businessId === '' ? [] : openRunsWith(p, asked))].flatMap((run) =>
    run !== undefined && isAllowed(asked.scopes, run.instance.tenantId, run.instance.bpmnProcessId) ? run.instance.key : [],
  );
}

/** The members of all objects in a value, except those inside of envelopes. */
function* membersOf(value: unknown): Generator<Member> {
  if (typeof value !== 'object' || value === null || fieldsOf(value)) return;
  for (const member of Object.entries(value)) {
    if (!Array.isArray(value)) yield member;
    yield* membersOf(member[1]);
  }
}

function isPlain([, value]: Member): boolean {
  return value !== null && fieldsOf(value) === undefined;
}

function fieldsOf(value: unknown): Members | undefined {
  return (value as Readonly<Record<string, Members | undefined>> | null)?.[ENVELOPE_MEMBER];
}
