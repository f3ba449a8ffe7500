/** What goes into the membership core and what comes out of it: members, packets, settings. */

/**
 * What a member is believed to be. `suspect`: it does not answer, and has some time left to
 * contradict. `left`: it said that it leaves.
 */
export type MemberStatus = 'alive' | 'suspect' | 'dead' | 'left';

/** What is said about a member. Of two such states, the one with the higher incarnation wins, and then the worse status. */
export interface MemberState {
  /** Unique in the cluster, 1 to 255 ASCII characters. */
  readonly id: string;
  /** Where the other members reach it, 1 to 255 ASCII characters. */
  readonly address: string;
  /** Only the member itself raises it: at a start, a change of its properties, a refutation. */
  readonly incarnation: number;
  readonly status: MemberStatus;
  /** Id of the member that suspects this one; empty for the status `alive` and `left`. */
  readonly accuser: string;
  /** Opaque here. `properties.ts` has the codec that brokers and gateways use. */
  readonly properties: Uint8Array;
}

/** Kinds of packets between members. */
export type PacketKind =
  /** Asks for an `ack` with the same sequence. */
  | 'ping'
  | 'ack'
  /** Asks the receiver to ping the member `subject` in place of the sender. */
  | 'pingRequest'
  /** Says that a `pingRequest` arrived, whatever comes of it. */
  | 'pingRequestReceived'
  /** Only brings updates. */
  | 'gossip'
  /** Brings all or the last of the states that the sender knows, and asks for those of the receiver. */
  | 'sync'
  /** Brings some of the states that the sender knows. */
  | 'syncPart';

/** One packet. Fields that a kind does not use are 0 or empty. */
export interface Packet {
  readonly kind: PacketKind;
  /** Id and address of the sender. */
  readonly from: string;
  readonly address: string;
  /** Id of the receiver; empty when only its address is known. Others ignore the packet. */
  readonly target: string;
  /** Number of the probe, below 2^32. */
  readonly sequence: number;
  /** Address of the member that the `ack` is passed on to; empty when it is for the sender. */
  readonly origin: string;
  readonly subject: string;
  readonly updates: readonly MemberState[];
}

/** A packet and the address that it goes to. */
export interface Outgoing {
  readonly to: string;
  readonly packet: Packet;
}

/** What is to be done now. */
export interface Ready {
  readonly packets: readonly Outgoing[];
  /** New members, and members with a new status or new properties; each once, as it is now. */
  readonly changes: readonly MemberState[];
}

/** Settings of one member. All members of a cluster use the same ticks. */
export interface MembershipOptions {
  readonly id: string;
  readonly address: string;
  /**
   * Higher than at the last start: milliseconds of the wall clock, for example. If the clock was
   * set back, the member corrects the number as soon as it meets its old one.
   */
  readonly incarnation: number;
  readonly properties: Uint8Array;
  /** Addresses at which other members may be found; its own may be among them. */
  readonly contactPoints: readonly string[];
  /** Draws a whole number from 0 to `below` - 1. */
  readonly random: (below: number) => number;
  /** Ticks between two probes. Default 10. */
  readonly probeTicks?: number;
  /** Ticks to wait for an answer before other members are asked to probe. Default 5. */
  readonly ackTicks?: number;
  /** Members that are asked. Default 3. */
  readonly relays?: number;
  /** The shortest suspicion lasts so many probes, times log10 of the members. Default 4. */
  readonly suspicionProbes?: number;
  /** The longest suspicion lasts so many times the shortest. Default 6. */
  readonly suspicionFactorMax?: number;
  /** Ticks between two rounds of gossip. Default 2. */
  readonly gossipTicks?: number;
  /** Members that a round of gossip goes to. Default 3. */
  readonly gossipMembers?: number;
  /** An update is sent so many times, times log10 of the members. Default 4. */
  readonly retransmissions?: number;
  /** Ticks for which a dead member still gets gossip. Default 300. */
  readonly gossipToDeadTicks?: number;
  /** Mean ticks between two exchanges of the full state. Default 100. */
  readonly syncTicks?: number;
  /** Ticks between two attempts to join while no other member is known. Default 10. */
  readonly joinTicks?: number;
  /** Ticks after which a member that is dead or has left is forgotten. Default 864,000, a day. */
  readonly forgetTicks?: number;
  /** Most members that are known, dead ones included. Default 256. */
  readonly membersMax?: number;
}
