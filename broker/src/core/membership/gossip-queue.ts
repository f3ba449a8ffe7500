/**
 * The queue of gossip to spread: the cluster members whose newest state the others should learn. Each state is piggybacked on outgoing
 * packets a bounded number of times (the SWIM protocol, section 4.1).
 */
import { sizeOfMember } from './packet-codec.ts';
import type { MemberState } from './types.ts';

export class GossipQueue {
  /** How often the newest state of a member was sent, by its id. */
  readonly #sent = new Map<string, number>();

  get isEmpty(): boolean {
    return this.#sent.size === 0;
  }

  has(id: string): boolean {
    return this.#sent.has(id);
  }

  /** There is news about a member, so the count begins again. */
  add(id: string): void {
    this.#sent.set(id, 0);
  }

  /** Takes the states for one packet, the least often sent first. */
  take(
    stateOf: (id: string) => MemberState | undefined,
    bytesMax: number,
    transmissionsMax: number,
    except: MemberState | undefined,
  ): MemberState[] {
    const taken: MemberState[] = [];
    let bytes = 0;
    for (const [id, count] of [...this.#sent].sort(([, left], [, right]) => left - right)) {
      const state = stateOf(id);
      if (state === except) continue;
      const size = state === undefined ? 0 : sizeOfMember(state);
      if (bytes + size > bytesMax) continue;
      if (state) taken.push(state);
      bytes += size;
      if (state === undefined || count + 1 >= transmissionsMax) this.#sent.delete(id);
      else this.#sent.set(id, count + 1);
    }
    return taken;
  }
}
