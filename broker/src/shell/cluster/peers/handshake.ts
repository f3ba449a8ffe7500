/**
 * The handshake on a new connection. Both members say who they are. If they fit together, they prove that they know the
 * secret of the cluster: first the one that has opened the connection, so that a stranger who connects gets no proof.
 * Then the one with the lower id decides whether the connection is used: so both use the same one when they connect to
 * each other at the same time.
 */
import { isProblem, type Problem } from '../../../core/protocol/problem.ts';
import type { Connection } from '../../platform/network.ts';
import type { Timers } from '../../platform/timers.ts';
import { decodeFrame, plainFrame } from './frame.ts';
import { decodeHello, encodeHello, foreignBetween, type Hello, problemBetween } from './hello.ts';
import { haveDifferentLogs } from './provenance.ts';
import { type Hellos, isProofOf, proofOf, type Side } from './secret-proof.ts';

/** Limit of a handshake, with the time to open the connection, in milliseconds. */
export const HANDSHAKE_MS_MAX = 3000;

/** How a handshake ends. */
export type HandshakeEnd =
  /** The connection is used from now on. */
  | { readonly kind: 'accepted'; readonly hello: Hello }
  /** There is another connection to the same member already. */
  | { readonly kind: 'surplus'; readonly hello: Hello }
  /** This process has connected to itself. */
  | { readonly kind: 'self' }
  | {
      readonly kind: 'failed';
      readonly reason: string;
      /** Whether the host has refused the connection, so no process listens at the address. */
      readonly isRefused: boolean;
      /** Both speak the protocol, but one does not accept the other. */
      readonly isUnfit: boolean;
      /** Id of the other member, if the cause is that its log differs from this one's. Both sides learn it. */
      readonly otherLogOf?: string | undefined;
    };

/** Why a member is refused. `hasOtherLog`: its log differs from this one's. */
export interface Refusal extends Problem {
  readonly hasOtherLog?: boolean;
}

export interface HandshakeOptions {
  readonly own: Hello;
  /** The secrets of the cluster, as `secretsIn` reads them; empty for none. */
  readonly secret: string;
  /** Whether this member has opened the connection. */
  readonly isDialer: boolean;
  readonly timers: Timers;
  /** Says what to do with a connection to a member that fits: use it, or why not. */
  judge(hello: Hello): 'accepted' | 'surplus' | Refusal;
  /** Called once. The connection is closed, unless the end is `accepted`. */
  ended(end: HandshakeEnd): void;
}

/** Returns the refusal of a member whose data belongs to another cluster, or undefined. */
export function foreignRefusal(own: Omit<Hello, 'nonce'>, other: Hello): Refusal | undefined {
  const problem = foreignBetween(own, other);
  return problem === undefined ? undefined : { problem, hasOtherLog: haveDifferentLogs(own.provenance, other.provenance) };
}

export class Handshake {
  readonly #connection: Connection;
  readonly #options: HandshakeOptions;
  readonly #cancelTimer: () => void;
  #hello: Hello | undefined;
  /** Whether the other member knows the secret. */
  #isProven = false;
  #isOver = false;

  constructor(connection: Connection, options: HandshakeOptions) {
    this.#connection = connection;
    this.#options = options;
    this.#cancelTimer = options.timers.schedule(HANDSHAKE_MS_MAX, () => this.fail(`no answer within ${HANDSHAKE_MS_MAX} ms`));
    if (options.isDialer) this.#sayHello();
  }

  /** Handles a message of the connection. The bytes may be anything. */
  receive(message: Uint8Array): void {
    const frame = decodeFrame(message);
    const text = Buffer.from(frame?.payload ?? []).toString();
    if (frame?.kind === 'hello' && this.#hello === undefined) return this.#receiveHello(text);
    if (frame?.kind === 'refused') return this.#endUnfit(text);
    if (frame?.kind === 'otherLog') return this.#receiveOtherLog(text);
    const hello = this.#hello;
    if (frame?.kind === 'proof' && hello !== undefined && !this.#isProven) return this.#receiveProof(hello, text);
    if (hello !== undefined && this.#isProven && !this.#isDecider(hello) && (frame?.kind === 'accepted' || frame?.kind === 'surplus'))
      return this.#end({ kind: frame.kind, hello });
    return this.fail('it does not speak the protocol of Millrace');
  }

  /** The connection has ended, or cannot be used. */
  fail(reason: string, isRefused = false): void {
    this.#end({ kind: 'failed', reason, isRefused, isUnfit: false });
  }

  #endUnfit(reason: string, otherLogOf?: string): void {
    this.#end({ kind: 'failed', reason, isRefused: false, isUnfit: true, otherLogOf });
  }

  /** A member that is refused at once gets no hello from the other side, so the refusal begins with the id of its sender. */
  #receiveOtherLog(text: string): void {
    const idEnd = text.indexOf('\n');
    if (idEnd < 1) return this.fail('it does not speak the protocol of Millrace');
    return this.#endUnfit(text.slice(idEnd + 1), text.slice(0, idEnd));
  }

  #isDecider(other: Hello): boolean {
    return this.#options.own.member < other.member;
  }

  #sayHello(): void {
    this.#connection.send(plainFrame('hello', encodeHello(this.#options.own)));
  }

  #receiveHello(text: string): void {
    const { own, isDialer } = this.#options;
    const hello = decodeHello(text);
    if (isProblem(hello)) return this.#refuse(hello.problem);
    const isSelf = hello.process === own.process;
    const problem = isSelf ? undefined : problemBetween(own, hello);
    const foreign = foreignRefusal(own, hello);
    // If the members also differ in something else, such as the name of the cluster, that is reported in place of the foreign data.
    if (problem !== undefined) return this.#refuseMember(hello, problem === foreign?.problem ? foreign : { problem });
    if (!isDialer) this.#sayHello();
    if (isSelf) return this.#end({ kind: 'self' });
    this.#hello = hello;
    return isDialer ? this.#sendProof(hello) : undefined;
  }

  #receiveProof(hello: Hello, text: string): void {
    const { own, secret, isDialer, judge } = this.#options;
    if (!isProofOf(isDialer ? 'acceptor' : 'dialer', secret, this.#hellos(hello), text)) {
      const [ours, theirs] = [own, hello].map(({ member, address }) => `member ${member} (${address})`);
      return this.#refuse(`${theirs} has another secret than ${ours}, or one has none: give all the same --cluster-secret-file`);
    }
    this.#isProven = true;
    const verdict = judge(hello);
    if (isProblem(verdict)) return this.#refuseMember(hello, verdict);
    if (!isDialer) this.#sendProof(hello);
    if (!this.#isDecider(hello)) return undefined;
    this.#connection.send(plainFrame(verdict));
    return this.#end({ kind: verdict, hello });
  }

  #sendProof(hello: Hello): void {
    const side: Side = this.#options.isDialer ? 'dialer' : 'acceptor';
    this.#connection.send(plainFrame('proof', proofOf(side, this.#options.secret, this.#hellos(hello))));
  }

  #hellos(other: Hello): Hellos {
    const { own, isDialer } = this.#options;
    return isDialer ? { dialer: own, acceptor: other } : { dialer: other, acceptor: own };
  }

  #refuseMember({ member }: Hello, { problem, hasOtherLog }: Refusal): void {
    if (hasOtherLog !== true) return this.#refuse(problem);
    this.#connection.send(plainFrame('otherLog', `${this.#options.own.member}\n${problem}`));
    return this.#endUnfit(problem, member);
  }

  #refuse(reason: string): void {
    this.#connection.send(plainFrame('refused', reason));
    this.#endUnfit(reason);
  }

  #end(end: HandshakeEnd): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#cancelTimer();
    if (end.kind !== 'accepted') this.#connection.close();
    this.#options.ended(end);
  }
}
