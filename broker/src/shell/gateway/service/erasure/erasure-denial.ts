/**
 * Who may erase a customer's data: those who may both read and change a whole tenant. With less, an erasure would seem complete and miss
 * data.
 */
import { status } from '../../../../core/protocol/status.ts';
import type { Requester } from '../context/submit.ts';
import { operations } from '../operations/operations.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';

/** Says why a caller may not erase; undefined if they may. `searchedTenant`: given before a search, and empty for all that they may change. */
export function erasureDenial({ caller }: Requester, searchedTenant?: string): Refusal | undefined {
  if (caller === undefined) return undefined;
  const { refusal, limits, tenantIds: changeable } = caller.grant(operations.erase);
  if (refusal !== undefined) return refusal;
  if (limits !== undefined && changeable === undefined)
    return refuse(status.PERMISSION_DENIED, 'an erasure is not about one process, and the rules of --access allow only some');
  if (searchedTenant === undefined) return undefined;
  const searched = searchedTenant === '' ? changeable : [searchedTenant];
  const whole = caller.visible.filter(({ processIds }) => processIds === undefined);
  const readable = whole.some(({ tenantIds }) => tenantIds === undefined) ? undefined : whole.flatMap(({ tenantIds = [] }) => tenantIds);
  if (covers(changeable, searched) && covers(readable, searched)) return undefined;
  const where = searched === undefined ? 'all tenants' : `the tenant ${searched.join(', ')}`;
  return refuse(
    status.PERMISSION_DENIED,
    `this erasure needs 'read' and 'operate' for all processes of ${where}: name a tenant for which the rules of --access allow both`,
  );
}

export function seesAllTenants({ caller }: Requester): boolean {
  return caller?.grant(operations.search).limits === undefined;
}

/** Undefined stands for all tenants. */
function covers(allowed: readonly string[] | undefined, wanted: readonly string[] | undefined): boolean {
  return allowed === undefined || wanted?.every((id) => allowed.includes(id)) === true;
}
