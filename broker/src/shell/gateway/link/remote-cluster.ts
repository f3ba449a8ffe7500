/** Another cluster, through its service Link. */

import type { ReportDetails } from '../../../core/engine/fleet/report.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import type { AnyCommand } from '../../../core/protocol/record.ts';
import { status } from '../../../core/protocol/status.ts';
import { InspectMemberRequest, LinkService } from '../../../gen/proto/millrace/fleet/v1/link.ts';
import type { CallFailure, Channel, ChannelMethod } from '../fleet/channel.ts';
import type { Fleet, Inspection, LinkAddress, LinkSenderId, MemberCluster } from '../service/cluster-link.ts';
import { type Refusal, refuse } from '../service/refusal.ts';
import { decodeFleet, encodeCommand, inspectionOf } from './link-codec.ts';
import { asksForMuch } from './member-cluster.ts';

/** Well below the limit of a gRPC message, in bytes. */
const PIECE_BYTES = 1024 * 1024;
/** Time-outs in milliseconds: of a report, and of a call with up to one piece. Each further piece gets the same again. */
const INSPECT_MS = 1_000;
const CALL_MS = 5_000;
/** The sender's call waits for this one, which needs a new connection. Milliseconds. */
const IDENTIFY_MS = 2_000;

export class RemoteCluster implements MemberCluster {
  readonly channel: Channel;
  readonly #id: number;
  readonly #sender: () => LinkSenderId | undefined;

  /** `id`: a cluster with another one refuses commands. */
  constructor(id: number, channel: Channel, sender: () => LinkSenderId | undefined) {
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

  /** `commands`: results of `encodeCommand`, joined. Resolves with undefined if the leader of the partition has taken them. */
  async carry(address: LinkAddress, commands: Uint8Array): Promise<Refusal | undefined> {
    const fields = { ...address, fromTimeline: BigInt(address.fromTimeline), sender: this.#sender() };
    const response = await this.#callInPieces(LinkService.carryCommands, fields, commands);
    return isProblem<Refusal>(response) ? response : undefined;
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
    // A broker that stands still keeps its connection, and one that is cut off from its cluster answers for ever.
    if (isAnswer ? reason?.name === 'NO_LEADERS' : code === status.DEADLINE_EXCEEDED) this.channel.reset(problem);
    if (code !== status.PERMISSION_DENIED && code !== status.UNAUTHENTICATED) return refuse(code, problem, reason);
    const cure = "start the brokers with --fleet-credentials-file or --fleet-tls-certificate of a user who may 'forward' there";
    return refuse(status.FAILED_PRECONDITION, `it refuses the brokers of other clusters (${problem}): ${cure}`);
  }
}
