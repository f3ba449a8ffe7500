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
    /** The variable was copied into a called process from its caller. It is passed back only if the called process writes it. */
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
    /**
     * Not in Zeebe: each variable is replaced wherever it exists, in the scope and in all scopes below it. A variable that exists in none
     * of them is created in the scope.
     */
    replacesNested: since(6, flag()),
  },
});
