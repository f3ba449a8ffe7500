/** Sends a proxy's commands to a Millrace cluster. It keeps one stream open, and moves to another broker when that one stops. */

import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import type { ForwardResponse } from '../../../gen/proto/millrace/fleet/v1/forward.ts';
import type { CallFailure, Channel } from '../fleet/channel.ts';
import { type DefinitionKeys } from '../fleet/definition-keys.ts';
import { encodeCommand, type Outgoing } from '../fleet/forwarded-command.ts';
import type { CommandRpc } from '../service/context/command-rpc.ts';
import type { Answered, ForwardOptions } from '../service/context/submit.ts';
import type { Refusal } from '../service/requests/refusal.ts';
import type { ClusterBackend, HealthSigns } from './cluster-backend.ts';
import { ForwardStream } from './forward-stream.ts';

/** Most commands of one cluster without an answer, and most bytes that wait to be sent to it. */
const OPEN_COMMANDS_MAX = 100_000;
const WAITING_BYTES_MAX = 64 * 1024 * 1024;
/** How often a stream is reopened at once after the loss of one that has worked. The first try may still reach the broker that stops. */
const REOPENINGS_MAX = 2;

export class OwnBackend implements ClusterBackend {
  readonly #id: number;
  readonly #channel: Channel;
  readonly #keys: DefinitionKeys;
  readonly #signs: HealthSigns;
  #stream: ForwardStream | undefined;
  /** Whether the broker has answered on `#stream`. Until then commands wait here, so they can still go elsewhere. */
  #isConfirmed = false;
  #triesLeft = 0;
  #waiting: Outgoing[] = [];
  #waitingBytes = 0;
  #retired: (() => void) | undefined;

  constructor(id: number, channel: Channel, keys: DefinitionKeys, signs: HealthSigns) {
    this.#id = id;
    this.#channel = channel;
    this.#keys = keys;
    this.#signs = signs;
  }

  probe(): void {
    if (this.#stream === undefined) {
      const stream: ForwardStream = new ForwardStream(this.#id, this.#channel, {
        received: (response) => this.#received(stream, response),
        ended: (failure) => this.#ended(stream, failure),
      });
      this.#stream = stream;
    }
    this.#stream.sendHeartbeat();
  }

  refuseWaiting(refusal: Refusal): void {
    for (const { answered } of this.#takeWaiting()) answered(refusal, undefined);
  }

  retire(done: () => void): void {
    const stream = this.#stream;
    this.#stream = undefined;
    this.#isConfirmed = false;
    if (stream === undefined || stream.openCount === 0) return done();
    this.#retired = done;
    stream.finish();
  }

  forward<Request, Response>(
    rpc: CommandRpc<Request, Response>,
    request: Request,
    options: ForwardOptions,
    answered: Answered<Response>,
  ): void {
    if (this.#isOverloaded) {
      const problem = `too many commands wait for cluster ${this.#id}; retry later`;
      return answered({ code: status.RESOURCE_EXHAUSTED, problem, isUnwritten: true }, undefined);
    }
    const outgoing = encodeCommand(rpc, request, this.#keys, options, answered);
    if (isProblem<Refusal>(outgoing)) answered(outgoing, undefined);
    else this.#send(outgoing);
  }

  get #isOverloaded(): boolean {
    const stream = this.#stream;
    return (
      this.#waiting.length + (stream?.openCount ?? 0) >= OPEN_COMMANDS_MAX ||
      this.#waitingBytes + (stream?.waitingBytes ?? 0) >= WAITING_BYTES_MAX
    );
  }

  #send(outgoing: Outgoing): void {
    if (this.#isConfirmed) return this.#stream?.send(outgoing);
    this.#waiting.push(outgoing);
    this.#waitingBytes += outgoing.request.length;
  }

  #takeWaiting(): readonly Outgoing[] {
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#waitingBytes = 0;
    return waiting;
  }

  #received(stream: ForwardStream, { isClosing, isLeaderless, clusterId }: ForwardResponse): void {
    if (stream !== this.#stream) return;
    if (isClosing) {
      stream.finish();
      return this.#leave('its broker is stopping');
    }
    if (clusterId !== undefined && clusterId !== this.#id) {
      stream.finish();
      this.#triesLeft = 0;
      const reason = `one of its addresses leads to cluster ${clusterId}: correct them with \`millrace clusters add\``;
      this.#leave(reason);
      return this.#channel.reset(reason);
    }
    this.#isConfirmed = true;
    this.#triesLeft = REOPENINGS_MAX;
    this.#signs.received(clusterId === undefined ? undefined : isLeaderless);
    if (this.#waiting.length > 0) for (const outgoing of this.#takeWaiting()) stream.send(outgoing);
  }

  #ended(stream: ForwardStream, failure: CallFailure | undefined): void {
    if (stream !== this.#stream) return this.#retired?.();
    const isDenied = failure?.code === status.UNAUTHENTICATED || failure?.code === status.PERMISSION_DENIED;
    const remedy = isDenied ? '. Give the proxy --fleet-credentials-file or --fleet-tls-certificate, with a name that may `forward`' : '';
    this.#leave(`${failure?.problem ?? 'it has ended the stream'}${remedy}`);
  }

  /** The loss of a stream that has worked says nothing about the other brokers, so one of them is tried at once. */
  #leave(reason: string): void {
    this.#stream = undefined;
    this.#isConfirmed = false;
    if (this.#triesLeft-- > 0) this.probe();
    else this.#signs.failed(reason);
  }
}
