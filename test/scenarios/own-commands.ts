/**
 * Commands of scenarios that Zeebe 8.6 does not have: one function for each, from the words of a
 * line to a request.
 */
import { CompleteJobRequest, CreateProcessInstanceRequest, EvaluateConditionalRequest } from '@millrace/proto/gateway';
import {
  ActivateAdHocElementsRequest,
  type CommandsClient,
  CorrelateMessageRequest,
  CreateProcessInstanceRequest as SafeCreateRequest,
  UpdateJobRequest,
} from '@millrace/proto/v1/commands';
import { type Command, type CommandContext, commands, key, list, word } from '../conformance/runner/commands.ts';
import { ask, type Outcome } from '../conformance/runner/gateway.ts';
import { journalCommands } from './journal-commands.ts';

/** All of them. */
export const ownCommands: Readonly<Record<string, Command>> = {
  ...journalCommands,

  /** `create PROCESS [tags=A,B business=ID]`, else as usual. */
  create(step, context) {
    const tags = list(step.named.get('tags'));
    const businessId = step.named.get('business');
    if (tags.length === 0 && businessId === undefined) return usual('create')(step, context);
    const variables = step.named.get('variables') ?? '';
    const wanted = { bpmnProcessId: word(step, 0), version: -1, variables, tags, ...(businessId === undefined ? {} : { businessId }) };
    return ask((...rest) => context.client.createProcessInstance(CreateProcessInstanceRequest.fromPartial(wanted), ...rest));
  },

  /**
   * `complete JOB [activate=ELEMENT,.. with={} done]` for the job of an ad-hoc sub-process, else as
   * usual.
   */
  complete(step, context) {
    const [activate, isDone] = [step.named.get('activate'), step.words.includes('done')];
    if (activate === undefined && !isDone) return usual('complete')(step, context);
    const variables = step.named.get('with') ?? '';
    const request = CompleteJobRequest.fromPartial({
      jobKey: key(step, 0, context.names),
      variables: step.named.get('variables') ?? '',
      result: {
        type: 'adHocSubProcess',
        activateElements: list(activate).map((elementId) => ({ elementId, variables })),
        isCompletionConditionFulfilled: isDone,
      },
    });
    return ask((...rest) => context.client.completeJob(request, ...rest));
  },

  /** `create-once PROCESS id=REQUEST_ID [variables=]`. */
  'create-once'(step, context) {
    const instance = { bpmnProcessId: word(step, 0), version: -1, variables: step.named.get('variables') ?? '' };
    const request = SafeCreateRequest.fromPartial({ instance, requestId: step.named.get('id') ?? '' });
    return withoutPositions(ask((...rest) => ownOf(context).createProcessInstance(request, ...rest)));
  },

  /** `correlate NAME [key= variables=]`. */
  correlate(step, context) {
    const [correlationKey, variables] = [step.named.get('key') ?? '', step.named.get('variables') ?? ''];
    const request = CorrelateMessageRequest.fromPartial({ name: word(step, 0), correlationKey, variables });
    return withoutPositions(ask((...rest) => ownOf(context).correlateMessage(request, ...rest)));
  },

  /** `evaluate [variables=]`: conditional start events. */
  evaluate(step, { client }) {
    const request = EvaluateConditionalRequest.fromPartial({ variables: step.named.get('variables') ?? '' });
    return ask((...rest) => client.evaluateConditional(request, ...rest));
  },

  /** `ad-hoc INSTANCE ELEMENT,.. [variables= alone]`. */
  'ad-hoc'(step, context) {
    const variables = step.named.get('variables') ?? '';
    const request = ActivateAdHocElementsRequest.fromPartial({
      adHocSubProcessInstanceKey: key(step, 0, context.names),
      elements: list(word(step, 1)).map((elementId) => ({ elementId, variables })),
      cancelRemainingInstances: step.words.includes('alone'),
    });
    return withoutPositions(ask((...rest) => ownOf(context).activateAdHocElements(request, ...rest)));
  },

  /** `update JOB [retries= lease= backoff=end]`. */
  update(step, context) {
    const [retries, lease] = [step.named.get('retries'), step.named.get('lease')];
    const request = UpdateJobRequest.fromPartial({
      jobKey: key(step, 0, context.names),
      ...(retries === undefined ? {} : { retries: Number(retries) }),
      ...(lease === undefined ? {} : { leaseMs: BigInt(lease) }),
      endBackoff: step.named.get('backoff') === 'end',
    });
    return withoutPositions(ask((...rest) => ownOf(context).updateJob(request, ...rest)));
  },
};

function usual(verb: string): Command {
  const command = commands[verb];
  if (command === undefined) throw new Error(`Expected to know the verb "${verb}"`);
  return command;
}

function ownOf({ own }: CommandContext): CommandsClient {
  if (own === undefined) throw new Error('Expected a broker of ours, but it has not our services');
  return own;
}

/** Removes positions, which differ from run to run. */
async function withoutPositions(outcome: Promise<Outcome<object>>): Promise<Outcome<unknown>> {
  const { answer, ...rest } = await outcome;
  if (answer === undefined) return rest;
  return { ...rest, answer: { ...answer, positions: [] } };
}
