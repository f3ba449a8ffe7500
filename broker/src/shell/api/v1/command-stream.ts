/**
 * The service millrace.v1.CommandStream: lets a client send many unary calls in batches on one stream, which saves the cost of an HTTP/2
 * stream for each. Every command runs the handler of its unary method, and is answered by its id.
 */

import type { MethodDefinition, ServiceDefinition } from '@grpc/grpc-js';
import { encodeMessage } from '@millrace/proto/fast-writer';
import { GatewayService } from '@millrace/proto/gateway';
import {
  CommandStreamService,
  type StreamCommandsRequest,
  StreamCommandsResponse,
  type StreamedAnswer,
  type StreamedCommand,
  StreamedMethod,
} from '@millrace/proto/v1/command_stream';
import { CommandsService } from '@millrace/proto/v1/commands';
import { JobsService } from '@millrace/proto/v1/jobs';
import { JournalService } from '@millrace/proto/v1/journal';
import { ProgressService } from '@millrace/proto/v1/progress';
import { RunsService } from '@millrace/proto/v1/runs';
import { status } from '../../../core/protocol/status.ts';
import type { Logger } from '../../platform/logger.ts';
import { onExpiry } from '../grpc/guarded-services.ts';
import type { Credentials, DuplexCall, Failure, HandlersOf, ServiceHost, Trailer, UnaryHandler } from '../wire/calls.ts';

/** Most commands of one message. With so many unanswered ones, nothing more is read from the client. */
const COMMANDS_MAX = 1000;
/** A message is sent when its answers reach this many bytes. */
const MESSAGE_BYTES = 512 * 1024;
const NO_BYTES = Buffer.alloc(0);
/**
 * The answer to GetRun if the run (an enqueued job, with its input and result) is too large. A message beyond the client's limit would end
 * the stream, and leave the outcome of its other commands unknown.
 */
const RUN_TOO_LARGE: Failure = {
  code: status.UNIMPLEMENTED,
  details: `the stream carries no run of more than ${MESSAGE_BYTES} bytes: call the method by itself`,
};

const NUMBERS: ReadonlyMap<string, StreamedMethod> = new Map<string, StreamedMethod>([
  [GatewayService.createProcessInstance.path, StreamedMethod.STREAMED_METHOD_CREATE_PROCESS_INSTANCE],
  [GatewayService.publishMessage.path, StreamedMethod.STREAMED_METHOD_PUBLISH_MESSAGE],
  [GatewayService.completeJob.path, StreamedMethod.STREAMED_METHOD_COMPLETE_JOB],
  [CommandsService.createProcessInstance.path, StreamedMethod.STREAMED_METHOD_V1_CREATE_PROCESS_INSTANCE],
  [CommandsService.createProcessInstances.path, StreamedMethod.STREAMED_METHOD_V1_CREATE_PROCESS_INSTANCES],
  [CommandsService.publishMessage.path, StreamedMethod.STREAMED_METHOD_V1_PUBLISH_MESSAGE],
  [JobsService.enqueueJob.path, StreamedMethod.STREAMED_METHOD_V1_ENQUEUE_JOB],
  [JobsService.enqueueJobs.path, StreamedMethod.STREAMED_METHOD_V1_ENQUEUE_JOBS],
  [JournalService.writeJournal.path, StreamedMethod.STREAMED_METHOD_WRITE_JOURNAL],
  [ProgressService.reportProgress.path, StreamedMethod.STREAMED_METHOD_REPORT_PROGRESS],
  [RunsService.getRun.path, StreamedMethod.STREAMED_METHOD_GET_RUN],
]);

const service = {
  streamCommands: {
    ...CommandStreamService.streamCommands,
    responseSerialize: (response: StreamCommandsResponse): Buffer => encodeMessage(StreamCommandsResponse, response),
  },
};

interface Method {
  readonly definition: MethodDefinition<unknown, unknown>;
  readonly handle: UnaryHandler<unknown, unknown>;
  readonly refusal: (() => Failure | undefined) | undefined;
}

export interface CommandStreamParts {
  readonly shuttingDown: AbortSignal;
  readonly log?: Logger | undefined;
  /** Returns the overload check of a method, which refuses a command before its request is decoded. */
  refusalOf(path: string): Method['refusal'];
}

type Call = DuplexCall<StreamCommandsRequest, StreamCommandsResponse> & { readonly credentials: Credentials };

/**
 * Stands between a server and its services, and records the handlers of the methods that a stream carries. The handlers must already be
 * wrapped in their access checks, so that each command is checked.
 */
export class CommandStreams implements ServiceHost {
  readonly #server: ServiceHost;
  readonly #parts: CommandStreamParts;
  readonly #methods = new Map<StreamedMethod, Method>();

  constructor(server: ServiceHost, parts: CommandStreamParts) {
    this.#server = server;
    this.#parts = parts;
  }

  addService<Service extends ServiceDefinition>(added: Service, handlers: HandlersOf<Service>): void {
    for (const [name, definition] of Object.entries(added)) {
      const number = NUMBERS.get(definition.path);
      const handle = handlers[name as keyof Service] as Method['handle'];
      if (number !== undefined) this.#methods.set(number, { definition, handle, refusal: this.#parts.refusalOf(definition.path) });
    }
    this.#server.addService(added, handlers);
  }

  /** Adds the service of the stream itself. */
  addTo(host: ServiceHost): void {
    host.addService(service, { streamCommands: (call) => new CommandSession(call as Call, this.#methods, this.#parts).start() });
  }
}

class CommandSession {
  readonly #call: Call;
  readonly #credentials: Credentials;
  readonly #methods: ReadonlyMap<StreamedMethod, Method>;
  readonly #parts: CommandStreamParts;
  #answers: StreamedAnswer[] = [];
  #answerBytes = 0;
  #unanswered = 0;
  #hasRoom = true;
  #isPaused = false;
  #hasAllRequests = false;

  constructor(call: Call, methods: ReadonlyMap<StreamedMethod, Method>, parts: CommandStreamParts) {
    this.#call = call;
    this.#credentials = call.credentials;
    this.#methods = methods;
    this.#parts = parts;
  }

  start(): void {
    const [call, { shuttingDown }] = [this.#call, this.#parts];
    const announceStop = (): void => this.#write([]);
    shuttingDown.addEventListener('abort', announceStop, { once: true });
    call.on('cancelled', () => shuttingDown.removeEventListener('abort', announceStop));
    call.on('drain', () => {
      this.#hasRoom = true;
      this.#regulate();
    });
    const endAfterLastAnswer = (): void => {
      this.#hasAllRequests = true;
      this.#flush();
    };
    call.on('end', endAfterLastAnswer);
    // When the token expires, answer the open commands and then end. Later commands fail their own access check.
    onExpiry(call, endAfterLastAnswer);
    call.on('data', (request: StreamCommandsRequest) => this.#receive(request));
    this.#write([]);
  }

  #receive({ commands }: StreamCommandsRequest): void {
    if (commands.length > COMMANDS_MAX) {
      const details = `too many commands in one message: ${commands.length} (limit ${COMMANDS_MAX}); send several messages`;
      return void this.#call.emit('error', { code: status.INVALID_ARGUMENT, details });
    }
    this.#unanswered += commands.length;
    for (const command of commands) {
      const failure = this.#begin(command);
      if (failure !== undefined) this.#answer(command.id, failure, NO_BYTES, undefined);
    }
    this.#regulate();
  }

  #begin({ id, method: number, request: requestBytes }: StreamedCommand): Failure | undefined {
    const method = this.#methods.get(number);
    if (method === undefined) return { code: status.UNIMPLEMENTED, details: `the stream carries no method ${number}: call it by itself` };
    const { definition, handle, refusal } = method;
    const refused = refusal?.();
    if (refused !== undefined) return refused;
    let request: unknown;
    try {
      request = definition.requestDeserialize(requestBytes);
    } catch (error) {
      return { code: status.INVALID_ARGUMENT, details: `the request of ${definition.path} cannot be read: ${String(error)}` };
    }
    const call = { request, requestBytes, credentials: this.#credentials, sendHeaders };
    try {
      handle(call, (failure, response, trailer) => {
        const bytes = failure === null ? definition.responseSerialize(response) : NO_BYTES;
        const isTooLarge = bytes.length > MESSAGE_BYTES && number === StreamedMethod.STREAMED_METHOD_GET_RUN;
        this.#answer(id, isTooLarge ? RUN_TOO_LARGE : failure, isTooLarge ? NO_BYTES : bytes, trailer);
      });
    } catch (error) {
      this.#parts.log?.error({ error: error instanceof Error ? error.stack : String(error) }, 'a call has failed with an internal error');
      return { code: status.UNKNOWN, details: 'internal error: the call could not be handled' };
    }
    return undefined;
  }

  #answer(id: number, failure: Failure | null, response: Buffer, trailer: Trailer | undefined): void {
    this.#unanswered--;
    // The answers for one batch of the log arrive in consecutive microtasks, so one more microtask sends them as one message.
    if (this.#answers.length === 0) queueMicrotask(this.#flush);
    const message = failure?.details ?? '';
    const code = failure?.code ?? status.OK;
    const statusDetails = failure?.statusDetails;
    this.#answers.push({
      id,
      code,
      message,
      statusDetails,
      response,
      trailerName: trailer?.name ?? '',
      trailerValue: trailer?.value ?? '',
    });
    this.#answerBytes += response.length + message.length + (statusDetails?.length ?? 0);
    if (this.#answerBytes >= MESSAGE_BYTES) this.#flush();
  }

  readonly #flush = (): void => {
    const answers = this.#answers;
    this.#answers = [];
    this.#answerBytes = 0;
    if (answers.length > 0) this.#write(answers);
    if (this.#hasAllRequests && this.#unanswered === 0 && !this.#call.cancelled) this.#call.end();
    else this.#regulate();
  };

  #write(answers: StreamedAnswer[]): void {
    if (!this.#call.cancelled && !this.#call.write({ answers, closing: this.#parts.shuttingDown.aborted })) this.#hasRoom = false;
  }

  /** Back pressure: stops reading commands while the client does not read its answers, or has too many unanswered commands. */
  #regulate(): void {
    const mustPause = !this.#hasRoom || this.#unanswered >= COMMANDS_MAX;
    if (mustPause === this.#isPaused) return;
    this.#isPaused = mustPause;
    if (mustPause) this.#call.pause();
    else this.#call.resume();
  }
}

/** Does nothing for a single command, because the stream has already sent its headers. */
function sendHeaders(): void {}
