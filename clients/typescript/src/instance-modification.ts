/** The request of `modifyInstance`, and its form on the wire. */
import type { ModifyProcessInstanceRequest as WireModify } from '@millrace/proto/gateway';
import { type KeyInput, keyToWire } from './keys.ts';
import { checkNames, type NamesOf } from './known-names.ts';
import { encodeVariablesLeniently } from './variables.ts';

/** Variables that a modification sets. */
export interface ModifyVariables {
  readonly variables: object;
  /** Id of the scope in the model. Default: the process instance. */
  readonly scopeId?: string | undefined;
}

/** Changes to a running instance. Elements are activated before others are terminated. */
export interface ModifyInstanceRequest {
  readonly processInstanceKey: KeyInput<'processInstance'>;
  /** Elements to start. */
  readonly activate?:
    | readonly {
        readonly elementId: string;
        readonly ancestorElementInstanceKey?: KeyInput<'elementInstance'>;
        readonly variables?: readonly ModifyVariables[];
      }[]
    | undefined;
  /** Elements to end: one by its key, or (gateways from 8.9 on) all with an id. */
  readonly terminate?:
    | readonly ({ readonly elementInstanceKey: KeyInput<'elementInstance'> } | { readonly elementId: string })[]
    | undefined;
  /** Elements to end and to replace by others. Gateways from 8.9 on. */
  readonly move?:
    | readonly {
        readonly source: { readonly elementInstanceKey: KeyInput<'elementInstance'> } | { readonly elementId: string };
        readonly targetElementId: string;
        readonly ancestorElementInstanceKey?: KeyInput<'elementInstance'>;
        readonly ancestorFrom?: 'sourceHierarchy' | 'sourceParent';
        readonly variables?: readonly ModifyVariables[];
      }[]
    | undefined;
  readonly operationReference?: bigint | undefined;
}

type Activation = NonNullable<ModifyInstanceRequest['activate']>[number];
type Move = NonNullable<ModifyInstanceRequest['move']>[number];
const ACTIVATION_FIELDS: NamesOf<Activation> = { elementId: true, ancestorElementInstanceKey: true, variables: true };
const MOVE_FIELDS: NamesOf<Move> = {
  source: true,
  targetElementId: true,
  ancestorElementInstanceKey: true,
  ancestorFrom: true,
  variables: true,
};
const VARIABLES_FIELDS: NamesOf<ModifyVariables> = { variables: true, scopeId: true };

/** Throws INVALID_ARGUMENT for a field that does not exist. */
export function modifyToWire(request: ModifyInstanceRequest): WireModify {
  for (const instruction of request.activate ?? []) checkNames('fields of activate', instruction, ACTIVATION_FIELDS);
  for (const instruction of request.move ?? []) checkNames('fields of move', instruction, MOVE_FIELDS);
  return {
    processInstanceKey: keyToWire(request.processInstanceKey),
    activateInstructions: (request.activate ?? []).map((instruction) => ({
      elementId: instruction.elementId,
      ancestorElementInstanceKey: scopeToWire(instruction.ancestorElementInstanceKey),
      variableInstructions: variablesToWire(instruction.variables),
    })),
    terminateInstructions: (request.terminate ?? []).map(elementToWire),
    operationReference: request.operationReference,
    moveInstructions: (request.move ?? []).map((instruction) => {
      const source = elementToWire(instruction.source);
      return {
        sourceElementInstanceKey: source.elementInstanceKey,
        sourceElementId: source.elementId,
        targetElementId: instruction.targetElementId,
        variableInstructions: variablesToWire(instruction.variables),
        ancestorElementInstanceKey: scopeToWire(instruction.ancestorElementInstanceKey),
        inferAncestorScopeFromSourceHierarchy: instruction.ancestorFrom === 'sourceHierarchy',
        useSourceParentKeyAsAncestorScopeKey: instruction.ancestorFrom === 'sourceParent',
      };
    }),
  };
}

function scopeToWire(scope: KeyInput | undefined): bigint {
  return scope === undefined ? 0n : keyToWire(scope);
}

function elementToWire(element: { readonly elementInstanceKey: KeyInput<'elementInstance'> } | { readonly elementId: string }) {
  return 'elementId' in element
    ? { elementInstanceKey: 0n, elementId: element.elementId }
    : { elementInstanceKey: keyToWire(element.elementInstanceKey), elementId: '' };
}

function variablesToWire(instructions: readonly ModifyVariables[] | undefined) {
  return (instructions ?? []).map((instruction) => {
    checkNames('fields of variables', instruction, VARIABLES_FIELDS);
    return { variables: encodeVariablesLeniently(instruction.variables), scopeId: instruction.scopeId ?? '' };
  });
}
