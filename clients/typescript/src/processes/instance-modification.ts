/** The request of `modifyInstance`, and its form on the wire. */

import type { Api } from '../api/gen/api.ts';
import { type KeyInput, keyToWire } from '../values/keys.ts';
import { checkNames, type NamesOf } from '../values/known-names.ts';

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
export function modificationOf(request: ModifyInstanceRequest): Api.ModifyProcessInstanceRequest {
  for (const instruction of request.activate ?? []) checkNames('fields of activate', instruction, ACTIVATION_FIELDS);
  for (const instruction of request.move ?? []) checkNames('fields of move', instruction, MOVE_FIELDS);
  return {
    processInstanceKey: request.processInstanceKey,
    operationReference: request.operationReference,
    activateInstructions: request.activate?.map(({ variables, ...others }) => ({ ...others, variableInstructions: checked(variables) })),
    terminateInstructions: request.terminate?.map(elementOf),
    moveInstructions: request.move?.map(({ source, variables, ancestorFrom, ...others }) => ({
      ...others,
      sourceElementInstanceKey: elementOf(source).elementInstanceKey,
      sourceElementId: elementOf(source).elementId,
      variableInstructions: checked(variables),
      inferAncestorScopeFromSourceHierarchy: ancestorFrom === 'sourceHierarchy',
      useSourceParentKeyAsAncestorScopeKey: ancestorFrom === 'sourceParent',
    })),
  };
}

function elementOf(element: Move['source']): Api.TerminateInstruction {
  return 'elementId' in element ? { elementId: element.elementId } : { elementInstanceKey: keyToWire(element.elementInstanceKey) };
}

function checked(instructions: readonly ModifyVariables[] | undefined): readonly ModifyVariables[] | undefined {
  for (const instruction of instructions ?? []) checkNames('fields of variables', instruction, VARIABLES_FIELDS);
  return instructions;
}
