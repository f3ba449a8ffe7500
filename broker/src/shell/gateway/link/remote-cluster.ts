/** A client for another cluster of the fleet. It uses the gRPC service Link, by which brokers inspect each other and exchange commands. */

import type { ReportDetails } from '../../../core/engine/fleet/report.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import type { AnyCommand } from '../../../core/protocol/record.ts';
import { status } from '../../../core/protocol/status.ts';
import { InspectMemberRequest, LinkService } from '../../../gen/proto/millrace/fleet/v1/link.ts';
import type { Platform } from '../../platform/platform.ts';
import type { CallFailure, Channel, ChannelMethod } from '../fleet/channel.ts';
import type { Fleet, Inspection, LinkAddress, LinkSenderId, MemberCluster } from '../service/context/cluster-link.ts';
import { type Refusal, refuse } from '../service/requests/refusal.ts';
import { LastingCall } from './lasting-call.ts';
import { decodeFleet, encodeCommand, inspectionOf } from './link-codec.ts';
import { asksForMuch } from './member-cluster.ts';

/** Requests are cut into pieces of this size, well below the limit of a gRPC message. In bytes. */
const PIECE_BYTES = 1024 * 1024;
/** Time-outs in milliseconds: of a report, and of a call with up to one piece. Each further piece gets the same again. */
const INSPECT_MS = 1_000;
const CALL_MS = 5_000;
/** Time-out of the check of a sender's identity. The sender's own call waits for it, and it needs a new connection. Milliseconds. */
const IDENTIFY_MS = 2_000;
/** A batch that comes so soon after the last one for its partition opens a long-lived call, which later batches reuse. Milliseconds. */
const BUSY_MS = 100;

export class RemoteCluster implements MemberCluster {
  readonly channel: Channel;
  readonly #id: number;
  readonly #sender: () => LinkSenderId | undefined;
  readonly #platform: Pick<Platform, 'clock' | 'timers'>;
  /** By partition id: when the last batch was taken, and the last long-lived call. */
  readonly #takenAtMs = new Map<number, number>();
  readonly #lasting = new Map<number, LastingCall>();

  /** `id` is sent with changes of the fleet, so that they are refused if the addresses lead to another cluster. */
  constructor(id: number, channel: Channel, sender: () => LinkSenderId | undefined, platform: Pick<Platform, 'clock' | 'timers'>) {
    this.#platform = platform;
    this.#sender = sender;
    this.#id = id;
    this.channel = channel;
  }

  async inspect(asked: Partial<ReportDetails> = {}): Promise<Inspection | Refusal> {
    const request = InspectMemberRequest.fromPartial({
      ...asked,
      amongBusinessIds: [...(asked.amongBusinessIds ?? [])],
      sender: this.#sender(),
    });
    const response = await this.channel.call(LinkService.inspectMember, request, { timeoutMs: asksForMuch(asked) ? CALL_MS : INSPECT_MS });
    return isProblem(response) ? this.#failed(response) : inspectionOf(response);
  }

  async identify(nodeId: number): Promise<{ readonly processId: string } | Refusal> {
    const response = await this.channel.call(LinkService.identifyBroker, { nodeId }, { timeoutMs: IDENTIFY_MS });
    return isProblem(response) ? this.#failed(response) : response;
  }

  async submit(command: AnyCommand): Promise<Fleet | Refusal> {
    const response = await this.#callInPieces(
      LinkService.submitToMember,
      { clusterId: this.#id, sender: this.#sender() },
      encodeCommand(command),
    );
    return isProblem(response) ? response : decodeFleet(response.fleet);
  }

  /**
   * `commands`: results of `encodeCommand`, joined. Resolves with undefined if the leader of the partition has taken them; until then no
   * others may follow for it. `mayLast`: the cluster supports long-lived calls.
   */
  async carry(address: LinkAddress, commands: Uint8Array, mayLast: boolean): Promise<Refusal | undefined> {
    const fields = { ...address, fromTimeline: BigInt(address.fromTimeline), sender: this.#sender() };
    const lasting = mayLast && commands.length <= PIECE_BYTES ? this.#lastingCall(address.partitionId) : undefined;
    if (lasting === undefined) {
      const response = await this.#callInPieces(LinkService.carryCommands, { ...fields, isWhole: false }, commands);
      if (isProblem<Refusal>(response)) return response;
    } else {
      const failure = await lasting.carry({ ...fields, piece: Buffer.from(commands.buffer, commands.byteOffset, commands.length) });
      if (failure !== undefined) return this.#failed(failure);
    }
    this.#takenAtMs.set(address.partitionId, this.#platform.clock.monotonicMs());
    return undefined;
  }

  #lastingCall(partitionId: number): LastingCall | undefined {
    const known = this.#lasting.get(partitionId);
    if (known?.isOpen === true) return known;
    const { clock, timers } = this.#platform;
    if (clock.monotonicMs() - (this.#takenAtMs.get(partitionId) ?? Number.NEGATIVE_INFINITY) > BUSY_MS) return undefined;
    const call = new LastingCall(this.channel, timers, CALL_MS);
    this.#lasting.set(partitionId, call);
    return call;
  }

  #callInPieces<Request extends { piece: Buffer }, Response>(
    method: ChannelMethod<Request, Response>,
    fields: Omit<NoInfer<Request>, 'piece'>,
    { buffer, byteOffset, length }: Uint8Array,
  ): Promise<Response | Refusal> {
    const count = Math.max(1, Math.ceil(length / PIECE_BYTES));
    const bytes = Buffer.from(buffer, byteOffset, length);
    return new Promise((resolve) => {
      let result: Response | Refusal = refuse(status.INTERNAL, 'the call ended without a response');
      const message = (response: Response): void => {
        result = response;
      };
      const ended = (failure: CallFailure | undefined): void => resolve(failure === undefined ? result : this.#failed(failure));
      const stream = this.channel.stream(method, { message, ended }, { timeoutMs: count * CALL_MS });
      for (let index = 0; index < count; index++)
        stream.write({ ...fields, piece: bytes.subarray(index * PIECE_BYTES, (index + 1) * PIECE_BYTES) } as Request);
      stream.end();
    });
  }

  #failed({ code, problem, reason, isAnswer }: CallFailure): Refusal {
    // Moves on to the next address: a frozen broker keeps its connection open, and one that is cut off from its cluster keeps answering.
    if (isAnswer ? reason?.name === 'NO_LEADERS' : code === status.DEADLINE_EXCEEDED) this.channel.reset(problem);
    if (code !== status.PERMISSION_DENIED && code !== status.UNAUTHENTICATED) return refuse(code, problem, reason);
    const remedy = "start the brokers with --fleet-credentials-file or --fleet-tls-certificate of a user who may 'forward' there";
    return refuse(status.FAILED_PRECONDITION, `it refuses the brokers of other clusters (${problem}): ${remedy}`);
  }
}
