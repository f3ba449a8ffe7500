/** A caller who is known. This is the only place that decides who may do what. */

import { type Refusal, refuse } from '../gateway/refusal.ts';
import type { VisiblePart } from '../read-model/questions.ts';
import { status } from '../wire/status.ts';
import type { AccessRule } from './access-file.ts';
import { type Permission, permissionFor } from './permissions.ts';

export class Caller {
  /** Name of the person or program. The log keeps it with their commands. */
  readonly name: string;
  readonly #rules: readonly AccessRule[];

  constructor(name: string, groups: readonly string[], rules: readonly AccessRule[]) {
    const names = new Set(['*', name, ...groups.map((group) => `group:${group}`)]);
    this.name = name;
    this.#rules = rules.filter(({ who }) => who.some((one) => names.has(one)));
  }

  /** Returns why the caller may not use a method at all; undefined if they may, at least in part. */
  refusal(method: string): Refusal | undefined {
    const permission = permissionFor(method);
    if (permission === 'identify' || this.#with(permission).length > 0) return undefined;
    return refuse(status.PERMISSION_DENIED, `${this.name} may not ${permission}, which ${method} needs: a rule of --access must allow it`);
  }

  /** What the caller may read. */
  get visible(): readonly VisiblePart[] {
    return this.#parts('read');
  }

  /** Where the caller may use a method that changes something. Undefined: everywhere. */
  limits(method: string): readonly VisiblePart[] | undefined {
    const permission = permissionFor(method);
    const parts = permission === 'identify' ? [{}] : this.#parts(permission);
    return parts.some(({ tenantIds, processIds }) => tenantIds === undefined && processIds === undefined) ? undefined : parts;
  }

  /**
   * The tenants that the caller may use a method for. Undefined: all, or the rules name processes, too;
   * see {@link limits}.
   */
  tenants(method: string): readonly string[] | undefined {
    const limits = this.limits(method);
    if (limits === undefined || limits.some(({ processIds }) => processIds !== undefined)) return undefined;
    return [...new Set(limits.flatMap(({ tenantIds = [] }) => tenantIds))];
  }

  /**
   * Returns the name that the log keeps with a command. Jobs name their worker already, and there are
   * too many of them to note each.
   */
  actor(method: string): string | undefined {
    return permissionFor(method) === 'work' ? undefined : this.name;
  }

  #with(permission: Permission): readonly AccessRule[] {
    return this.#rules.filter(({ may }) => may.includes(permission));
  }

  #parts(permission: Permission): readonly VisiblePart[] {
    return this.#with(permission).map(({ tenants, processes }) => ({ tenantIds: tenants, processIds: processes }));
  }
}
