/** Copies a snapshot of the leader's state to this replica, when the leader's log no longer has the entries that the replica lacks. */
import { isProblem, type Problem } from '../../../../core/protocol/problem.ts';
import type { Packet, SnapshotState } from '../../../../core/raft/types.ts';
import { sleep } from '../../../platform/timers.ts';
import type { OpenPartitionOptions } from '../open-options.ts';
import type { Consensus } from '../raft/consensus.ts';
import { folderOf } from '../raft/raft-file.ts';
import type { ReplicaParts } from '../state/log-and-state.ts';
import { type AskForPiece, receiveSnapshot } from './snapshot-transfer.ts';

/** The packet of a leader that offers its state. */
export type Offer = Packet & { readonly snapshot: SnapshotState };

/** How often the replica looks whether an earlier snapshot is in place, in milliseconds. */
const INSTALL_POLL_MS = 50;

const SUPERSEDED = { problem: 'another snapshot is offered', isFinal: true } as const;

/** What the receiver needs of its replica. */
export interface SnapshotReceiverParts {
  readonly options: OpenPartitionOptions;
  readonly replica: ReplicaParts;
  /** Raft gets the offer only once the snapshot is copied into a new folder, and then decides whether it replaces log and state. */
  readonly consensus: Pick<Consensus, 'receive' | 'isInstalling'>;
}

export class SnapshotReceiver {
  readonly #parts: SnapshotReceiverParts;
  /** What is being copied. A newer offer takes its place, because the leader of an earlier one may be dead. */
  #offer: Offer | undefined;
  #giveUp: () => void = () => undefined;
  #copying: Promise<void> = Promise.resolve();
  #isClosed = false;

  constructor(parts: SnapshotReceiverParts) {
    this.#parts = parts;
  }

  /** A leader offers its state. The same offer may come twice. */
  offered(offer: Offer): void {
    const current = this.#offer;
    if (this.#isClosed || (current !== undefined && isSame(current, offer))) return;
    this.#offer = offer;
    if (current === undefined) this.#copying = this.#copyNewest();
    else this.#giveUp();
  }

  /** Ends the copy. Resolves when its files are closed. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#offer = undefined;
    this.#giveUp();
    await this.#copying;
  }

  async #copyNewest(): Promise<void> {
    const { options, consensus } = this.#parts;
    const { id: partition, log, platform } = options;
    for (let offer = this.#offer; offer !== undefined; offer = this.#offer) {
      // An earlier snapshot needs the same folder.
      if (consensus.isInstalling) {
        await sleep(platform.timers, INSTALL_POLL_MS);
        continue;
      }
      const { index } = offer.snapshot;
      log.info({ partition, index }, 'this replica is far behind: it gets a snapshot');
      // A failed disk must not end the process, and the next offer may work.
      const problem = await this.#copy(offer).catch((error: unknown): Problem => ({ problem: String(error) }));
      if (this.#offer !== offer) continue;
      this.#offer = undefined;
      if (problem === undefined) consensus.receive(offer);
      else log.warn({ partition, index }, `the snapshot was not received, the leader will offer it again: ${problem.problem}`);
    }
  }

  /** Copies the state of a leader into the next folder. */
  async #copy(offer: Offer): Promise<Problem | undefined> {
    const { platform, directory } = this.#parts.options;
    const { group, file, openStore } = this.#parts.replica;
    const folder = folderOf(directory, 'state', file.record.origin.generation + 1);
    platform.disk.removeDirectory(folder);
    const opened = await openStore(folder);
    if (isProblem(opened)) return opened;
    const superseded = new Promise<typeof SUPERSEDED>((resolve) => {
      this.#giveUp = () => resolve(SUPERSEDED);
    });
    const ask: AskForPiece = async (request) =>
      this.#offer === offer ? Promise.race([group.askForSnapshot(offer.from, request), superseded]) : SUPERSEDED;
    const problem = await receiveSnapshot(ask, offer.snapshot.index, opened.store, platform.timers);
    // Otherwise its folder stays locked, and the next attempt fails.
    const notClosed = await opened.store.close();
    return problem ?? notClosed;
  }
}

function isSame(one: Offer, other: Offer): boolean {
  return one.from === other.from && one.term === other.term && one.snapshot.index === other.snapshot.index;
}
