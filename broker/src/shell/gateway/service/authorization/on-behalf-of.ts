/** Passes the identity and the rights of a caller from a proxy to a cluster, in a header. The cluster then applies its own rules, too. */
import { status } from '../../../../core/protocol/status.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import { type AccessRule, Caller, rulesOf } from './caller.ts';

/** The header of a gRPC call that a proxy makes for somebody else. */
export const ON_BEHALF_OF_HEADER = 'millrace-on-behalf-of';

const MALFORMED = refuse(status.INVALID_ARGUMENT, `the header ${ON_BEHALF_OF_HEADER} is not valid: only \`millrace proxy\` should send it`);

type Rights = Omit<AccessRule, 'who'>;

/** What a proxy says about a caller. `rights` are those that the rules of the proxy give. */
interface SentCaller {
  readonly name: string;
  readonly groups: readonly string[];
  readonly proof?: 'token' | 'session' | undefined;
  readonly rights: readonly Rights[];
}

const texts = new WeakMap<Caller, string>();

/** Returns the value of {@link ON_BEHALF_OF_HEADER}: JSON in base64url. */
export function onBehalfOfText(caller: Caller): string {
  let text = texts.get(caller);
  if (text === undefined) {
    const { name, groups, proof } = caller;
    const sent: SentCaller = {
      name,
      groups,
      proof,
      rights: caller.rules.map(({ may, processes, tenants }) => ({ may, processes, tenants })),
    };
    texts.set(caller, (text = Buffer.from(JSON.stringify(sent)).toString('base64url')));
  }
  return text;
}

/**
 * Returns the caller that a proxy names. They may do what both the proxy's rules and `rules` allow, so neither side can
 * widen the other's limits. `rules` is undefined in a cluster without `--access`.
 */
export function callerOnBehalf(text: string, rules: readonly AccessRule[] | undefined): Caller | Refusal {
  const sent = read(text);
  if (sent === undefined) return MALFORMED;
  const { name, groups, proof, rights } = sent;
  const both = rules === undefined ? rights : rulesOf(name, groups, rules).flatMap((own) => rights.flatMap((other) => common(own, other)));
  const granted = both.map((rule) => ({ ...rule, who: ['*'] }));
  return new Caller(name, groups, granted, proof);
}

function common(left: Rights, right: Rights): Rights[] {
  const may = left.may.filter((permission) => right.may.includes(permission));
  const [processes, tenants] = [shared(left.processes, right.processes), shared(left.tenants, right.tenants)];
  return may.length === 0 || processes?.length === 0 || tenants?.length === 0 ? [] : [{ may, processes, tenants }];
}

/** Undefined stands for all. */
function shared(left: readonly string[] | undefined, right: readonly string[] | undefined): readonly string[] | undefined {
  return left === undefined || right === undefined ? (left ?? right) : left.filter((one) => right.includes(one));
}

function read(text: string): SentCaller | undefined {
  try {
    const sent = JSON.parse(Buffer.from(text, 'base64url').toString()) as SentCaller;
    const isValid =
      typeof sent.name === 'string' &&
      areTexts(sent.groups) &&
      [undefined, 'token', 'session'].includes(sent.proof) &&
      sent.rights.every(({ may, processes = [], tenants = [] }) => [may, processes, tenants].every(areTexts));
    return isValid ? sent : undefined;
  } catch {
    return undefined;
  }
}

function areTexts(value: unknown): boolean {
  return Array.isArray(value) && value.every((one) => typeof one === 'string');
}
