/** gRPC on simulated lines: the {@link Channel} of proxies, brokers and clients, and the server that has their real handlers. */
import type { MethodDefinition } from '@grpc/grpc-js';
import type { ActivatedJob } from '@millrace/proto/gateway';
import { type Status, status } from '../../../broker/src/core/protocol/status.ts';
import { type FeedRequest, type FeedResponse, JobFeedService } from '../../../broker/src/gen/proto/millrace/fleet/v1/job_feed.ts';
import type { Credentials, Failure, ServiceHost } from '../../../broker/src/shell/api/wire/calls.ts';
import { StreamingCall } from '../../../broker/src/shell/api/wire/streaming-call.ts';
import {
  type CallOptions,
  type Channel,
  type ChannelMethod,
  type ChannelStream,
  type StreamListener,
  unaryCall,
} from '../../../broker/src/shell/gateway/fleet/channel.ts';
import { receivedRefusal } from '../../../broker/src/shell/gateway/service/requests/status-details.ts';
import type { Cancel } from '../../../broker/src/shell/platform/timers.ts';
import { FeedJobs } from './feed-jobs.ts';
import { type Endpoint, type Lines, Pipe } from './sim-lines.ts';

/** As in the real channel: longest wait for a connection, time between attempts, and until pings end a silent connection, ms. */
const CONNECT_MS = 3_000;
const DIAL_MS = 250;
const SILENT_MS = 7_500;
const CREDENTIALS = { authorization: undefined, certificateName: undefined };

export interface SimCallOptions extends CallOptions {
  /** The headers of an SDK's call. With them, the server also learns when its responses have arrived, as it does by a ping. */
  readonly credentials?: Credentials;
}

type Handler = (call: object, respond: (failure: Failure | null, response?: unknown) => void) => void;

export class SimServer implements ServiceHost {
  readonly endpoint: Endpoint;
  readonly methods = new Map<string, readonly [MethodDefinition<unknown, unknown>, Handler]>();
  /** The paths of the unary calls that its handlers work on. They go on when their callers give up. */
  readonly working = new Map<ServedCall, string>();

  constructor(endpoint: Endpoint) {
    this.endpoint = endpoint;
  }

  readonly addService: ServiceHost['addService'] = (service, handlers) => {
    for (const [name, definition] of Object.entries(service)) this.methods.set(definition.path, [definition, handlers[name] as Handler]);
  };
}

/** All servers and connections. */
export class SimGrpc {
  readonly lines: Lines;
  /** By `host:port`. */
  readonly servers = new Map<string, SimServer>();
  readonly sessions = new Set<Session>();
  /** Gets each job whose fate is unknown to a cluster when its stream to a proxy ends. */
  readonly stranded: ((job: ActivatedJob) => void) | undefined;

  constructor(lines: Lines, stranded?: (job: ActivatedJob) => void) {
    this.lines = lines;
    this.stranded = stranded;
  }

  /** `isPatient`: it never gives a silent connection up. */
  channel(from: Endpoint, addresses: readonly string[], isPatient = false): Channel {
    return new SimChannel(this, from, addresses, isPatient);
  }

  /** Whether a living process works on a unary call of one of these methods. */
  worksOn(methods: readonly { readonly path: string }[]): boolean {
    const paths = [...this.servers.values()].flatMap(({ endpoint, working }) => (endpoint.state === 'dead' ? [] : [...working.values()]));
    return methods.some(({ path }) => paths.includes(path));
  }

  kill(endpoint: Endpoint): void {
    endpoint.state = 'dead';
    for (const session of this.sessions) if (session.client === endpoint || session.server.endpoint === endpoint) session.close(false);
    this.lines.wake();
  }
}

/** The host that a simulated channel calls first. */
export function hostOfChannel(channel: Channel): string {
  return (channel as SimChannel).host;
}

/** A connection. */
class Session {
  readonly client: Endpoint;
  readonly server: SimServer;
  readonly up: Pipe;
  readonly down: Pipe;
  readonly calls = new Set<Call>();
  readonly served = new Set<ServedCall>();
  /** The client knows that it has ended. */
  isOver = false;
  readonly #grpc: SimGrpc;
  #isWatched: boolean;

  constructor(grpc: SimGrpc, client: Endpoint, server: SimServer, isPatient: boolean) {
    this.#grpc = grpc;
    this.client = client;
    this.server = server;
    this.#isWatched = isPatient;
    this.up = new Pipe(grpc.lines, client, server.endpoint, () => this.#watch());
    this.down = new Pipe(grpc.lines, server.endpoint, client, () => this.#watch());
    grpc.sessions.add(this);
  }

  strand(jobs: readonly ActivatedJob[]): void {
    for (const job of jobs) this.#grpc.stranded?.(job);
  }

  /** Both ends learn it when their lines allow. With `losesRest`, what is under way is lost. */
  close(losesRest: boolean): void {
    if (!this.#grpc.sessions.delete(this)) return;
    this.up.close(() => {
      for (const served of [...this.served]) served.cancel();
    }, losesRest);
    this.down.close(() => this.#end(), losesRest);
  }

  #end(): void {
    this.isOver = true;
    for (const call of [...this.calls]) call.fail(status.UNAVAILABLE, `the connection to ${this.server.endpoint.host} was lost`);
  }

  #watch(): void {
    if (this.#isWatched) return;
    this.#isWatched = true;
    this.client.timers.schedule(SILENT_MS, () => {
      this.#isWatched = false;
      if (!this.up.isStalled && !this.down.isStalled) return;
      this.close(false);
      this.#end();
    });
  }
}

class SimChannel implements Channel {
  readonly #grpc: SimGrpc;
  readonly #from: Endpoint;
  readonly #addresses: string[];
  readonly #isPatient: boolean;
  /** Calls that wait for the connection. */
  #waiting: Call[] = [];
  #session: Session | undefined;
  #cancelDial: Cancel | undefined;
  #isClosed = false;

  constructor(grpc: SimGrpc, from: Endpoint, addresses: readonly string[], isPatient: boolean) {
    this.#grpc = grpc;
    this.#from = from;
    this.#addresses = [...addresses];
    this.#isPatient = isPatient;
  }

  get host(): string {
    return this.#addresses[0]?.split(':')[0] ?? '';
  }

  readonly call: Channel['call'] = (method, request, options) => unaryCall(this, method, request, options);

  stream<Request, Response>(
    method: ChannelMethod<Request, Response>,
    listener: StreamListener<Response>,
    options: SimCallOptions = {},
  ): ChannelStream<Request> {
    const call = new Call(method as ChannelMethod<unknown, unknown>, listener, this.#from, options);
    this.#waiting.push(call);
    queueMicrotask(() => this.#begin());
    return call;
  }

  reset(reason: string): void {
    this.#cancelDial?.();
    const [session, calls] = [this.#session, [...this.#waiting, ...(this.#session?.calls ?? [])]];
    [this.#cancelDial, this.#session, this.#waiting] = [undefined, undefined, []];
    this.#addresses.push(...this.#addresses.splice(0, 1));
    for (const call of calls) call.fail(status.UNAVAILABLE, reason);
    session?.close(false);
  }

  close(): void {
    this.#isClosed = true;
    this.reset('the connection to the cluster was closed');
  }

  #begin(): void {
    if (this.#waiting.length === 0) return;
    if (this.#isClosed) return this.close();
    const session = this.#session;
    if (session?.isOver === false) for (const call of this.#waiting.splice(0)) call.begin(session);
    else if (this.#cancelDial === undefined) this.#dial(2 * this.#grpc.lines.delayMs(this.#from.host, hostOf(this.#addresses[0])), 0);
  }

  #dial(delayMs: number, waitedMs: number): void {
    this.#cancelDial = this.#from.timers.schedule(delayMs, () => {
      this.#cancelDial = undefined;
      const { lines, servers } = this.#grpc;
      const { host } = this.#from;
      const stateOf = (address: string): Endpoint['state'] =>
        lines.isCut(host, hostOf(address)) || lines.isCut(hostOf(address), host)
          ? 'frozen'
          : (servers.get(address)?.endpoint.state ?? 'dead');
      const server = servers.get(this.#addresses.find((address) => stateOf(address) === 'running') ?? '');
      if (server !== undefined) {
        this.#session = new Session(this.#grpc, this.#from, server, this.#isPatient);
        return this.#begin();
      }
      if (waitedMs < CONNECT_MS && this.#addresses.some((address) => stateOf(address) === 'frozen'))
        return this.#dial(DIAL_MS, waitedMs + DIAL_MS);
      this.reset(`no connection to ${this.#addresses.join(', ')}`);
    });
  }
}

function hostOf(address = ''): string {
  return address.slice(0, address.indexOf(':'));
}

/** A call as its client has it. */
class Call implements ChannelStream<unknown> {
  readonly waitingBytes = 0;
  readonly #method: ChannelMethod<unknown, unknown>;
  readonly #listener: StreamListener<unknown>;
  readonly #credentials: Credentials | undefined;
  readonly #cancelTimeout: Cancel | undefined;
  /** What happens at the server, while there is no connection. */
  readonly #unsent: ((served: ServedCall) => void)[] = [];
  #begun: { readonly session: Session; readonly served: ServedCall } | undefined;
  #isOver = false;

  constructor(
    method: ChannelMethod<unknown, unknown>,
    listener: StreamListener<unknown>,
    from: Endpoint,
    { timeoutMs, credentials }: SimCallOptions,
  ) {
    this.#credentials = credentials;
    this.#method = method;
    this.#listener = listener;
    if (timeoutMs !== undefined)
      this.#cancelTimeout = from.timers.schedule(timeoutMs, () => this.fail(status.DEADLINE_EXCEEDED, `no answer within ${timeoutMs} ms`));
  }

  begin(session: Session): void {
    if (this.#isOver) return;
    session.calls.add(this);
    const served = new ServedCall(session, this.#method.path, this.#credentials, {
      message: (bytes) => this.#isOver || this.#listener.message(this.#method.responseDeserialize(bytes)),
      ended: (code, problem, statusDetails) => {
        if (this.#finish())
          this.#listener.ended(
            code === status.OK ? undefined : { ...receivedRefusal(code, problem, statusDetails), isUnwritten: false, isAnswer: true },
          );
      },
    });
    this.#begun = { session, served };
    const unsent = this.#unsent.splice(0);
    session.up.send(() => {
      served.open();
      for (const arrive of unsent) arrive(served);
    });
  }

  write(request: unknown): void {
    const bytes = Buffer.from(this.#method.requestSerialize(request));
    this.#send((served) => served.receive(bytes));
  }

  end(): void {
    this.#send((served) => served.receive(undefined));
  }

  /** The lines have no limit, so nothing slows a sender down. */
  pause(): void {}

  resume(): void {}

  cancel(): void {
    this.#send((served) => served.cancel());
    this.#finish();
  }

  fail(code: Status, problem: string): void {
    if (this.#isOver) return;
    this.cancel();
    this.#listener.ended({ code, problem, isUnwritten: this.#begun === undefined, isAnswer: false });
  }

  #send(arrive: (served: ServedCall) => void): void {
    const begun = this.#begun;
    if (this.#isOver) return;
    if (begun === undefined) this.#unsent.push(arrive);
    else begun.session.up.send(() => arrive(begun.served));
  }

  /** Returns whether the call was open. */
  #finish(): boolean {
    if (this.#isOver) return false;
    this.#isOver = true;
    this.#cancelTimeout?.();
    this.#begun?.session.calls.delete(this);
    return true;
  }
}

interface Responses {
  message(bytes: Buffer): unknown;
  ended(code: Status, problem: string, statusDetails: Buffer | undefined): void;
}

/** A call as its server has it. */
class ServedCall {
  readonly credentials: Credentials;
  readonly #session: Session;
  readonly #responses: Responses;
  readonly #definition: MethodDefinition<unknown, unknown>;
  readonly #handler: Handler;
  /** Undefined stands for the end of the requests. */
  readonly #unread: (Buffer | undefined)[] = [];
  readonly #feed: FeedJobs | undefined;
  #stream: StreamingCall | undefined;
  #isPaused = true;
  #isOver = false;

  constructor(session: Session, path: string, credentials: Credentials | undefined, responses: Responses) {
    const method = session.server.methods.get(path);
    if (method === undefined) throw new TypeError(`Expected ${session.server.endpoint.host} to serve ${path}`);
    this.#session = session;
    this.credentials = credentials ?? CREDENTIALS;
    this.#responses = responses;
    [this.#definition, this.#handler] = method;
    this.#feed = path === JobFeedService.feed.path ? new FeedJobs() : undefined;
  }

  open(): void {
    this.#session.served.add(this);
    if (this.#definition.requestStream) this.#startStream(undefined);
  }

  receive(bytes: Buffer | undefined): void {
    const { requestStream, responseStream, requestDeserialize } = this.#definition;
    if (this.#isOver) return;
    if (requestStream) {
      this.#unread.push(bytes);
      return this.setPaused(this.#isPaused);
    }
    if (bytes === undefined) return;
    if (responseStream) return this.#startStream(requestDeserialize(bytes));
    const { working } = this.#session.server;
    working.set(this, this.#definition.path);
    this.#handler(
      { request: requestDeserialize(bytes), credentials: this.credentials, sendHeaders: () => undefined },
      (failure, response) => {
        working.delete(this);
        if (failure === null) this.sendMessage(response);
        this.finish(failure?.code ?? status.OK, failure?.details ?? '', failure?.statusDetails);
      },
    );
  }

  setPaused(isPaused: boolean): void {
    this.#isPaused = isPaused;
    while (!this.#isPaused && !this.#isOver && this.#unread.length > 0) {
      const bytes = this.#unread.shift();
      const request = bytes && this.#definition.requestDeserialize(bytes);
      if (request !== undefined) this.#feed?.received(request as FeedRequest);
      this.#stream?.emit(request === undefined ? 'end' : 'data', request);
    }
  }

  sendHeaders(): void {}

  sendMessage(message: unknown, sent?: () => void): boolean {
    if (this.#isOver) return false;
    const bytes = Buffer.from(this.#definition.responseSerialize(message));
    this.#feed?.sent(message as FeedResponse);
    this.#session.down.send(() => this.#responses.message(bytes));
    if (sent !== undefined) queueMicrotask(sent);
    return true;
  }

  whenRead(read: () => void): boolean {
    if (this.credentials === CREDENTIALS) return false;
    this.#session.down.send(() => this.#session.up.send(() => this.#isOver || read()));
    return true;
  }

  finish(code: Status, details: string, statusDetails?: Buffer): void {
    if (!this.#isOver) this.#session.down.send(() => this.#responses.ended(code, details, statusDetails));
    this.cancel();
  }

  cancel(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#session.served.delete(this);
    this.#session.strand(this.#feed?.unsettled ?? []);
    const stream = this.#stream;
    if (stream === undefined) return;
    stream.cancelled = true;
    queueMicrotask(() => stream.emit('cancelled'));
  }

  #startStream(request: unknown): void {
    this.#stream = new StreamingCall(this, request);
    this.#handler(this.#stream, () => undefined);
  }
}
