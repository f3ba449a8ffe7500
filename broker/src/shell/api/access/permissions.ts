/**
 * The special values of `--access`, and the permissions that an access file can grant. `shell/gateway/service/operations/operations.ts`
 * lists the permission that each operation needs.
 */
import type { Permission } from '../../gateway/service/operations/operations.ts';

/** The value of `--access` that turns authentication off: whoever can reach the broker may do everything. */
export const EVERYBODY = 'everybody';
/** The value of `--access` with which a single broker writes an access file into its data folder. */
export const GENERATED = 'generated';

/** What a rule can allow. */
export const PERMISSIONS: readonly Permission[] = ['read', 'operate', 'tasks', 'work', 'deploy', 'administer', 'forward'];
