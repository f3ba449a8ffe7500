/** Commands for deployed resources: processes, decisions and forms. */
import { readFile } from 'node:fs/promises';
import { basename } from 'node:path';
import type { Api } from '../api/gen/api.ts';
import { CALLS } from '../api/gen/calls.ts';
import { sendWithTrailer } from '../api/send-call.ts';
import type { Transport } from '../calls/transport.ts';
import { invalidArgument, messageOf } from '../errors/errors.ts';
import type { CallOptions } from '../options.ts';
import { type Key, type KeyInput, keyToWire, type ProcessDefinitionKey } from '../values/keys.ts';
import type { Written } from '../values/position-token.ts';

/**
 * A resource to deploy: the path of a file, or a name with the content. The name ends in .bpmn,
 * .dmn or .form.
 */
export type Deployable = string | URL | { readonly name: string; readonly content: string | Uint8Array };

export interface DeployedProcess {
  readonly processId: string;
  /** Version of the process, from 1. It stays the same when the file has not changed. */
  readonly version: number;
  readonly processDefinitionKey: ProcessDefinitionKey;
  readonly resourceName: string;
  readonly tenantId: string;
}

export interface DeployedDecision {
  readonly decisionId: string;
  readonly name: string;
  readonly version: number;
  readonly decisionKey: Key<'decision'>;
  readonly decisionRequirementsId: string;
  readonly decisionRequirementsKey: Key<'decisionRequirements'>;
  readonly tenantId: string;
}

/** A deployed decision requirements graph. */
export interface DeployedDecisionRequirements {
  readonly decisionRequirementsId: string;
  readonly name: string;
  readonly version: number;
  readonly decisionRequirementsKey: Key<'decisionRequirements'>;
  readonly resourceName: string;
  readonly tenantId: string;
}

export interface DeployedForm {
  readonly formId: string;
  readonly version: number;
  readonly formKey: Key<'form'>;
  readonly resourceName: string;
  readonly tenantId: string;
}

/** The result of a deployment. */
export interface Deployed extends Written {
  readonly deploymentKey: Key<'deployment'>;
  readonly tenantId: string;
  readonly processes: readonly DeployedProcess[];
  readonly decisions: readonly DeployedDecision[];
  readonly decisionRequirements: readonly DeployedDecisionRequirements[];
  readonly forms: readonly DeployedForm[];
  /** Parts of the files that have no effect, and cells of decision tables that look mistyped. Millrace only. */
  readonly warnings: readonly DeploymentWarning[];
}

/** A part of a deployed file that has no effect, such as an extension of another engine. */
export interface DeploymentWarning {
  readonly resourceName: string;
  /** Id of the element, or of the next outer element that has one. */
  readonly elementId: string;
  readonly message: string;
}

/** The decision to evaluate: the latest version of an id, or the one with a key. */
export interface EvaluateDecisionRequest {
  readonly decisionId?: string | undefined;
  readonly decisionKey?: KeyInput<'decision'> | undefined;
  /** Input of the decision; an object. Default: `{}`. */
  readonly variables?: object | undefined;
  /** Default: the tenant of the client. */
  readonly tenantId?: string | undefined;
}

/** One of the decisions that were evaluated. */
export interface EvaluatedDecision {
  readonly decisionId: string;
  readonly decisionKey: Key<'decision'>;
  readonly name: string;
  readonly version: number;
  /** Kind of the decision logic, such as DECISION_TABLE. */
  readonly type: string;
  readonly output: unknown;
  readonly inputs: readonly { readonly id: string; readonly name: string; readonly value: unknown }[];
  readonly matchedRules: readonly {
    readonly ruleId: string;
    /** Number of the rule in its table, from 1. */
    readonly index: number;
    readonly outputs: readonly { readonly id: string; readonly name: string; readonly value: unknown }[];
  }[];
}

/** The result of an evaluation. */
export interface DecisionResult extends Written {
  readonly decisionId: string;
  readonly decisionKey: Key<'decision'>;
  readonly name: string;
  readonly version: number;
  readonly decisionRequirementsId: string;
  readonly decisionRequirementsKey: Key<'decisionRequirements'>;
  /** The result of the decision; null when no rule matched or the evaluation failed. */
  readonly output: unknown;
  /** Every evaluated decision; required decisions come first. */
  readonly evaluated: readonly EvaluatedDecision[];
  /** Why the evaluation failed; otherwise undefined. The call itself succeeds in both cases. */
  readonly failure: { readonly decisionId: string; readonly message: string } | undefined;
  readonly tenantId: string;
}

export interface ResourceCommands {
  /**
   * Deploys resources together: all of them or none. INVALID_ARGUMENT when a file cannot be read or
   * is invalid; the message names all problems. If one has changed, all get a new version; with `onlyChanged`, just that one
   * and those that are bound to its deployment. A cell of a decision table that cannot mean what it seems to, such as `>= 1,000`,
   * is invalid, and so is a gateway that joins the tools of an agent; with `strict: false` they only cause warnings.
   * Zeebe ignores both options.
   *
   * @example
   * await client.deploy(['order.bpmn', 'price.dmn']);
   * await client.deploy({ name: 'order.bpmn', content: xml });
   */
  deploy(
    resources: Deployable | readonly Deployable[],
    options?: CallOptions & { readonly tenantId?: string; readonly onlyChanged?: boolean; readonly strict?: boolean },
  ): Promise<Deployed>;
  /**
   * Deletes a process definition, a decision requirements graph or a form. NOT_FOUND when the key
   * is unknown.
   *
   * @example
   * await client.deleteResource({ resourceKey: processDefinitionKey });
   */
  deleteResource(
    request: { readonly resourceKey: KeyInput; readonly operationReference?: bigint; readonly deleteHistory?: boolean },
    options?: CallOptions,
  ): Promise<Written>;
  /**
   * Evaluates a decision. INVALID_ARGUMENT when it is unknown.
   *
   * @example
   * const { output } = await client.evaluateDecision({ decisionId: 'price', variables: { total: 12 } });
   */
  evaluateDecision(request: EvaluateDecisionRequest, options?: CallOptions): Promise<DecisionResult>;
}

/** Ends the messages about a wrong argument of `deploy`. */
const listHint = "Several files are a list: deploy(['order.bpmn', 'price.dmn'])";

/** Creates the commands on top of a transport. */
export function createResourceCommands(transport: Transport, api: Api): ResourceCommands {
  return {
    async deploy(resources, options) {
      // Plain JavaScript: without this, the second file of deploy('a.bpmn', 'b.bpmn') would be left out in silence.
      if (options !== undefined && typeof options !== 'object')
        throw invalidArgument(`Expected options after the files, but got ${JSON.stringify(options)}. ${listHint}`);
      const list: readonly Deployable[] = isList(resources) ? resources : [resources];
      const { tenantId, onlyChanged, strict } = options ?? {};
      const message = { resources: await Promise.all(list.map(resourceToWire)), tenantId, onlyChanged, strict };
      return deployedFromWire(await api.deployResource(message, options));
    },
    async deleteResource({ resourceKey, operationReference, deleteHistory }, options) {
      const message = { resourceKey: keyToWire(resourceKey), operationReference, deleteHistory };
      // Bypass the generated conversion: this method returns the raw response, in which the type of a batch operation is a number.
      return sendWithTrailer(transport, CALLS.deleteResource, message, options);
    },
    async evaluateDecision(request, options) {
      const answer = await api.evaluateDecision(request, options);
      return {
        decisionId: answer.decisionId,
        decisionKey: answer.decisionKey,
        name: answer.decisionName,
        version: answer.decisionVersion,
        decisionRequirementsId: answer.decisionRequirementsId,
        decisionRequirementsKey: answer.decisionRequirementsKey,
        output: answer.decisionOutput,
        evaluated: answer.evaluatedDecisions.map(evaluatedFromWire),
        failure: answer.failedDecisionId === '' ? undefined : { decisionId: answer.failedDecisionId, message: answer.failureMessage },
        tenantId: answer.tenantId,
        positions: answer.positions,
      };
    },
  };
}

function isList(resources: Deployable | readonly Deployable[]): resources is readonly Deployable[] {
  return Array.isArray(resources);
}

async function resourceToWire(resource: Deployable): Promise<{ name: string; content: Buffer }> {
  if (typeof resource === 'string' || resource instanceof URL) {
    const name = basename(resource instanceof URL ? resource.pathname : resource);
    try {
      return { name, content: await readFile(resource) };
    } catch (error) {
      throw invalidArgument(`Expected to read ${String(resource)}, but ${messageOf(error)}`, error);
    }
  }
  const { name, content } = isNamedContent(resource) ? resource : refuseResource(resource);
  return {
    name,
    content:
      typeof content === 'string' ? Buffer.from(content, 'utf8') : Buffer.from(content.buffer, content.byteOffset, content.byteLength),
  };
}

/** Programs in plain JavaScript can pass anything. */
function isNamedContent(resource: unknown): boolean {
  if (typeof resource !== 'object' || resource === null || !('name' in resource) || !('content' in resource)) return false;
  return typeof resource.name === 'string' && (typeof resource.content === 'string' || ArrayBuffer.isView(resource.content));
}

function refuseResource(resource: unknown): never {
  const given =
    typeof resource === 'object' && resource !== null ? `an object with ${Object.keys(resource).join(', ') || 'nothing'}` : typeof resource;
  throw invalidArgument(`Expected a path, a URL or { name, content } to deploy, but got ${given}. ${listHint}`);
}

function deployedFromWire(answer: Api.DeployResourceResponse & Written): Deployed {
  const processes: DeployedProcess[] = [];
  const decisions: DeployedDecision[] = [];
  const decisionRequirements: DeployedDecisionRequirements[] = [];
  const forms: DeployedForm[] = [];
  for (const { process, decision, decisionRequirements: requirements, form } of answer.deployments) {
    if (process !== undefined) {
      const { bpmnProcessId, ...others } = process;
      processes.push({ processId: bpmnProcessId, ...others });
    }
    if (decision !== undefined) {
      decisions.push({
        decisionId: decision.dmnDecisionId,
        name: decision.dmnDecisionName,
        version: decision.version,
        decisionKey: decision.decisionKey,
        decisionRequirementsId: decision.dmnDecisionRequirementsId,
        decisionRequirementsKey: decision.decisionRequirementsKey,
        tenantId: decision.tenantId,
      });
    }
    if (requirements !== undefined) {
      decisionRequirements.push({
        decisionRequirementsId: requirements.dmnDecisionRequirementsId,
        name: requirements.dmnDecisionRequirementsName,
        version: requirements.version,
        decisionRequirementsKey: requirements.decisionRequirementsKey,
        resourceName: requirements.resourceName,
        tenantId: requirements.tenantId,
      });
    }
    if (form !== undefined) forms.push(form);
  }
  const { tenantId, warnings, positions } = answer;
  return { deploymentKey: answer.key, tenantId, processes, decisions, decisionRequirements, forms, warnings, positions };
}

function evaluatedFromWire(decision: Api.EvaluatedDecision): EvaluatedDecision {
  return {
    decisionId: decision.decisionId,
    decisionKey: decision.decisionKey,
    name: decision.decisionName,
    version: decision.decisionVersion,
    type: decision.decisionType,
    output: decision.decisionOutput,
    inputs: decision.evaluatedInputs.map(({ inputId, inputName, inputValue }) => ({ id: inputId, name: inputName, value: inputValue })),
    matchedRules: decision.matchedRules.map(({ ruleId, ruleIndex, evaluatedOutputs }) => ({
      ruleId,
      index: ruleIndex,
      outputs: evaluatedOutputs.map(({ outputId, outputName, outputValue }) => ({ id: outputId, name: outputName, value: outputValue })),
    })),
  };
}
