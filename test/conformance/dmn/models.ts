/** The decision models that are compared. Results of Zeebe 8.6 are in traces/decisions.json. */
import { calls } from './models/calls.ts';
import { hitPolicies } from './models/hit-policies.ts';
import { logics } from './models/logic.ts';
import type { Query } from './models/query.ts';
import { files, requirements } from './models/requirements.ts';
import { tables } from './models/tables.ts';
import { types } from './models/types.ts';

/** Every model. */
export const queries: readonly Query[] = [...hitPolicies, ...tables, ...types, ...logics, ...calls, ...requirements, ...files];
