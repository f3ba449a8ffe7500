/** Limits that all tenants have in common, and that none of them can use up for the others. */

export interface SharedLimit {
  /** What any one tenant can fill. So it is the limit of an installation without tenants. */
  readonly sharedMax: number;
  /** When that is full, each tenant can still have this much. */
  readonly tenantShare: number;
  /** The most of all tenants together. */
  readonly totalMax: number;
}

/** The limit on the total of all tenants that applies to a tenant who wants to use `own` in all. */
export function maxFor({ sharedMax, tenantShare, totalMax }: SharedLimit, own: number): number {
  return own <= tenantShare ? totalMax : sharedMax;
}

/** Counts how much each tenant uses of a limit. */
export class TenantUse {
  readonly #byTenant = new Map<string, number>();
  #total = 0;

  get total(): number {
    return this.#total;
  }

  /** A negative amount gives room back. */
  add(tenantId: string, amount: number): void {
    const own = (this.#byTenant.get(tenantId) ?? 0) + amount;
    if (own === 0) this.#byTenant.delete(tenantId);
    else this.#byTenant.set(tenantId, own);
    this.#total += amount;
  }

  hasRoom(limit: SharedLimit, tenantId: string, amount: number): boolean {
    return amount <= 0 || this.#total + amount <= maxFor(limit, (this.#byTenant.get(tenantId) ?? 0) + amount);
  }
}
