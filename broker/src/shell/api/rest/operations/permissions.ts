/** Tells callers what they may do, so that the web page offers nothing else. */
import { operations } from '../../../gateway/service/operations/operations.ts';
import { type Operation, writeJson } from '../operation.ts';
import { list, nullable, object, optional, text } from '../shape.ts';

export const ownPermissions: Operation = {
  id: 'getOwnPermissions',
  serves: operations.getAuthentication,
  method: 'GET',
  path: '/permissions',
  summary: 'Returns the rules of --access that apply to the caller, or null if everybody may do everything.',
  answer: object({ rules: nullable(list(object({ may: list(text), tenants: optional(list(text)), processes: optional(list(text)) }))) })
    .schema,
  run: ({ caller, taskRules = [] }) => ({
    body: writeJson({ rules: caller?.rules.concat(taskRules).map(({ may, tenants, processes }) => ({ may, tenants, processes })) ?? null }),
  }),
};
