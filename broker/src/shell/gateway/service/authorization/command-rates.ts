/** Limits how many commands callers and tenants may give. Each gateway or proxy counts those that it gets. */
import { status } from '../../../../core/protocol/status.ts';
import type { Clock } from '../../../platform/clock.ts';
import type { Operation } from '../operations/operations.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import { isTenantId } from '../requests/request-fields.ts';
import { type Caller, type RateCounter, rulesOf } from './caller.ts';

/** The commands of so many milliseconds may come at once, and at least one. */
const BURST_MS = 1_000;
/** Most callers and tenants that are counted. Those who have been idle longest are forgotten first. */
const COUNTED_MAX = 100_000;

/**
 * An entry of `rates` in the access file. It has either `who` or `tenants`. Each caller or tenant that it matches gets the rate separately.
 */
export interface RateRule {
  /** Names of callers, `group:NAME`, or `*`, as in an access rule. */
  readonly who?: readonly string[] | undefined;
  /** `*` stands for all. */
  readonly tenants?: readonly string[] | undefined;
  readonly commandsPerSecond: number;
}

/** The members by which requests name their tenant. */
interface OfTenant {
  readonly tenantId?: string;
  readonly instance?: OfTenant;
  readonly message?: OfTenant;
  readonly evaluation?: OfTenant;
}

/** A caller or a tenant that has a rate limit. */
interface Spender {
  readonly name: string;
  readonly commandsPerSecond: number;
}

/** Counts with the generic cell rate algorithm. A refused command does not count. */
export class CommandRates implements RateCounter {
  readonly #clock: Clock;
  readonly #rules: () => readonly RateRule[] | undefined;
  /**
   * By spender: the time at which its commands so far are paid off at its rate (the theoretical arrival time), in monotonic milliseconds.
   */
  #paidAtMs = new Map<string, number>();
  /** The previous generation of that map. It is dropped when the current one is full again, which bounds the memory. */
  #older = new Map<string, number>();

  /** `rules` returns those in force. */
  constructor(clock: Clock, rules: () => readonly RateRule[] | undefined) {
    this.#clock = clock;
    this.#rules = rules;
  }

  spend(caller: Caller, operation: Operation, request: unknown): Refusal | undefined {
    const rules = this.#rules();
    // Work on jobs is not limited, as a refused outcome would make a job run twice. Nor are commands for all partitions, which must reach
    // all.
    if (rules === undefined || operation.endsWork || operation.routing === 'all' || operation.permission.includes('work')) return undefined;
    if (caller.grant(operation).refusal !== undefined) return undefined;
    const spenders = spendersOf(rules, caller, tenantOf(caller, operation, request as OfTenant | undefined));
    const nowMs = this.#clock.monotonicMs();
    const paidAtMs = ({ name }: Spender): number => Math.max(nowMs, this.#paidAtMs.get(name) ?? this.#older.get(name) ?? nowMs);
    const waitMs = (one: Spender): number => Math.ceil(paidAtMs(one) - nowMs - Math.max(0, BURST_MS - 1000 / one.commandsPerSecond) - 1e-6);
    const [slowest] = spenders.sort((a, b) => waitMs(b) - waitMs(a));
    if (slowest !== undefined && waitMs(slowest) > 0) return tooFast(slowest, waitMs(slowest));
    for (const one of spenders) this.#paidAtMs.set(one.name, paidAtMs(one) + 1000 / one.commandsPerSecond);
    if (this.#paidAtMs.size >= COUNTED_MAX / 2) [this.#older, this.#paidAtMs] = [this.#paidAtMs, new Map()];
    return undefined;
  }
}

/** The first entry about the caller counts, and the first one about the tenant. */
function spendersOf(rules: readonly RateRule[], { name, groups }: Caller, tenantId: string | undefined): Spender[] {
  const [own] = rulesOf(name, groups, rules);
  const ofTenant =
    tenantId === undefined ? undefined : rules.find(({ tenants = [] }) => tenants.includes(tenantId) || tenants.includes('*'));
  return [
    ...(own === undefined ? [] : [{ name: `the caller '${name}'`, commandsPerSecond: own.commandsPerSecond }]),
    ...(ofTenant === undefined ? [] : [{ name: `the tenant '${tenantId}'`, commandsPerSecond: ofTenant.commandsPerSecond }]),
  ];
}

/** The tenant that a request names, or else the only one of its caller. Nobody can spend the rate of a foreign tenant. */
function tenantOf(caller: Caller, operation: Operation, request: OfTenant | undefined): string | undefined {
  const { limits, tenantIds } = caller.grant(operation);
  const named = (request?.instance ?? request?.message ?? request?.evaluation ?? request)?.tenantId;
  if (named === undefined) return tenantIds?.length === 1 ? tenantIds[0] : undefined;
  const tenantId = named === '' ? '<default>' : named;
  return (limits?.some((part) => part.tenantIds?.includes(tenantId) ?? true) ?? true) && isTenantId(tenantId) ? tenantId : undefined;
}

/** The SDKs read the wait from the end of the message, because that is also available for the items of a batch. */
function tooFast({ name, commandsPerSecond }: Spender, retryAfterMs: number): Refusal {
  const problem = `${name} may give ${commandsPerSecond} commands a second ('rates' of --access); retry after ${retryAfterMs} ms`;
  return refuse(status.RESOURCE_EXHAUSTED, problem, { name: 'RATE_LIMITED', retryAfterMs });
}
