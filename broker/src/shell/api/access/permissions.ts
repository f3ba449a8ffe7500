/** The words of `--access`. The table in `service/operations/operations.ts` says what each permission allows. */
import type { Permission } from '../../gateway/service/operations/operations.ts';

/** Value of `--access`: the broker does not ask who calls, whoever can reach it. */
export const EVERYBODY = 'everybody';
/** The value of `--access` with which a single broker writes an access file into its data folder. */
export const GENERATED = 'generated';

/** What a rule can allow. */
export const PERMISSIONS: readonly Permission[] = ['read', 'operate', 'tasks', 'work', 'deploy', 'administer', 'forward'];
