/** Commands for messages, signals and conditions. */
import type { Api } from '../api/gen/api.ts';
import { MillraceError } from '../errors/errors.ts';
import type { CallOptions } from '../options.ts';
import type { Duration } from '../values/duration.ts';
import type { Key, KeyInput, ProcessDefinitionKey, ProcessInstanceKey } from '../values/keys.ts';
import type { Written } from '../values/position-token.ts';

/** A message for process instances. */
export interface PublishMessageRequest {
  readonly name: string;
  /**
   * The instance with this correlation key gets the message. Default: '', which can only start
   * instances.
   */
  readonly correlationKey?: string | undefined;
  /**
   * How long the message is buffered for whatever waits for it later; 0 drops it. Default: if nothing takes it, it is buffered for an
   * hour, but only for the runs and instances that are open now. Zeebe drops it.
   */
  readonly timeToLive?: Duration | undefined;
  /**
   * While a message is kept, others with its id are refused. This makes publishing safe to repeat.
   * Default: none.
   */
  readonly messageId?: string | undefined;
  /** Variables of the message; an object. Default: `{}`. */
  readonly variables?: object | undefined;
  /** Default: the tenant of the client. */
  readonly tenantId?: string | undefined;
  /**
   * Makes publishing safe to repeat: a second request with the same id gets the answer of the
   * first. Millrace only; other gateways answer UNIMPLEMENTED.
   */
  readonly requestId?: string | undefined;
}

/** A message for an instance that waits for it now. */
export interface CorrelateMessageRequest {
  readonly name: string;
  readonly correlationKey?: string | undefined;
  readonly variables?: object | undefined;
  readonly tenantId?: string | undefined;
  /** Makes the command safe to repeat. */
  readonly requestId?: string | undefined;
}

/** A signal for all process instances. */
export interface BroadcastSignalRequest {
  readonly signalName: string;
  readonly variables?: object | undefined;
  readonly tenantId?: string | undefined;
}

/** Variables for which the conditional start events are evaluated. */
export interface EvaluateConditionalRequest {
  readonly variables?: object | undefined;
  /** Evaluates only this definition. Default: the latest version of every process. */
  readonly processDefinitionKey?: KeyInput<'processDefinition'> | undefined;
  readonly tenantId?: string | undefined;
  /** Makes the command safe to repeat. Millrace only; other gateways answer UNIMPLEMENTED. */
  readonly requestId?: string | undefined;
}

/** Commands for messages, signals and conditions. */
export interface MessageCommands {
  /**
   * Publishes a message. ALREADY_EXISTS when a message with the same name, correlation key and id
   * is still kept.
   *
   * @example
   * await client.publishMessage({ name: 'paid', correlationKey: 'order-7', timeToLive: '1h', messageId: 'payment-19' });
   */
  publishMessage(
    request: PublishMessageRequest,
    options?: CallOptions,
  ): Promise<Written & { readonly messageKey: Key<'message'>; readonly tenantId: string }>;
  /**
   * Gives a message to an instance that waits for it, and tells which one. NOT_FOUND when none
   * waits. Millrace only; other gateways answer UNIMPLEMENTED.
   *
   * @example
   * const { processInstanceKey } = await client.correlateMessage({ name: 'paid', correlationKey: 'order-7' });
   */
  correlateMessage(
    request: CorrelateMessageRequest,
    options?: CallOptions,
  ): Promise<Written & { readonly messageKey: Key<'message'>; readonly processInstanceKey: ProcessInstanceKey; readonly tenantId: string }>;
  /**
   * Triggers every signal event that waits for this name, and starts every process with a signal
   * start event for it.
   *
   * @example
   * await client.broadcastSignal({ signalName: 'stop-sales', variables: { reason: 'inventory' } });
   */
  broadcastSignal(
    request: BroadcastSignalRequest,
    options?: CallOptions,
  ): Promise<Written & { readonly signalKey: Key<'signal'>; readonly tenantId: string }>;
  /**
   * Starts every process whose conditional start event is fulfilled. Gateways from 8.9 on.
   *
   * @example
   * const { instances } = await client.evaluateConditional({ variables: { temperature: 31 } });
   */
  evaluateConditional(
    request: EvaluateConditionalRequest,
    options?: CallOptions,
  ): Promise<
    Written & {
      readonly conditionalEvaluationKey: Key<'conditionalEvaluation'>;
      readonly instances: readonly {
        readonly processDefinitionKey: ProcessDefinitionKey;
        readonly processInstanceKey: ProcessInstanceKey;
      }[];
      readonly tenantId: string;
    }
  >;
}

/** Creates the commands on top of the generated calls. */
export function createMessageCommands(api: Api): MessageCommands {
  return {
    async publishMessage(message, options) {
      const { requestId, timeToLive } = message;
      if (requestId !== undefined || timeToLive === undefined) {
        const request = { message, requestId: requestId ?? '', bufferForOpen: timeToLive === undefined };
        try {
          const { messageKey, tenantId, positions } = await api.publishMessageOnce(request, options);
          return { messageKey, tenantId, positions };
        } catch (error) {
          // Zeebe lacks this call. Without a request id, fall back to its plain PublishMessage.
          if (requestId !== undefined || !MillraceError.is(error) || error.code !== 'UNIMPLEMENTED') throw error;
        }
      }
      const { key, tenantId, positions } = await api.publishMessage(message, options);
      return { messageKey: key, tenantId, positions };
    },
    async correlateMessage({ name, correlationKey, variables, tenantId, requestId }, options) {
      const request = { name, correlationKey, variables, tenantId, requestId: requestId ?? '' };
      const { repeated: _, ...answer } = await api.correlateMessage(request, options);
      return answer;
    },
    async broadcastSignal(request, options) {
      const { key, ...answer } = await api.broadcastSignal(request, options);
      return { signalKey: key, ...answer };
    },
    async evaluateConditional(evaluation, options) {
      const { requestId } = evaluation;
      const { conditionalEvaluationKey, processInstances, tenantId, positions } = await (requestId === undefined
        ? api.evaluateConditional(evaluation, options)
        : api.evaluateConditionalOnce({ evaluation, requestId }, options));
      return { conditionalEvaluationKey, instances: processInstances, tenantId, positions };
    },
  };
}
