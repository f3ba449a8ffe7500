/** Records of variables. */
import { definitionKey, documentText, enumValue, flag, key, longText, since, text } from '../field.ts';
import { valueType } from '../value-type.ts';

/** VARIABLE: one variable of one scope; the value is JSON text. */
export const variable = valueType({
  number: 17,
  intents: { CREATED: 0, UPDATED: 1, MIGRATED: 2, DELETED: 100 },
  intentLevels: { DELETED: 3 },
  fields: {
    name: text(),
    value: longText(),
    scopeKey: key(),
    processInstanceKey: key(),
    processDefinitionKey: definitionKey(),
    bpmnProcessId: text(),
    tenantId: text('<default>'),
    /** A called process has got it from its caller, and returns it only if it writes it. */
    isInherited: since(3, flag()),
  },
});

/** VARIABLE_DOCUMENT: a document of variables merged into a scope by a client. */
export const variableDocument = valueType({
  number: 18,
  intents: { UPDATE: 0, UPDATED: 1 },
  fields: {
    scopeKey: key(),
    updateSemantics: enumValue(['PROPAGATE', 'LOCAL'], 'PROPAGATE'),
    variables: documentText(),
    tenantId: text('<default>'),
    /** Ours: each variable is replaced in the scope and in all scopes below it. The scope gets those that none has. */
    replacesNested: since(6, flag()),
  },
});
