/**
 * Tells a cluster from its clones: brokers that run on a copy of its data, and so have the same identity. Each broker process has a random
 * id and sends it with its calls to other clusters. The receiver asks the cluster's listed address for the id of that broker, compares the
 * two, and caches the result (the verdict).
 */
import { entryOf, type FleetEntry, type FleetList } from '../../../core/protocol/fleet-list.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import type { AnyCommand } from '../../../core/protocol/record.ts';
import { status } from '../../../core/protocol/status.ts';
import type { Clock } from '../../platform/clock.ts';
import type { LinkSenderId } from '../service/context/cluster-link.ts';
import { type Refusal, refuse } from '../service/requests/refusal.ts';
import type { Clusters } from './clusters.ts';
import { nameOf } from './member-checks.ts';

/** A confirmed process is checked again after so long, while its calls go on: the address may lead elsewhere by then. Milliseconds. */
const RECHECK_MS = 30_000;
/** So many processes are remembered. The one that was checked longest ago is forgotten first. */
const PROCESSES_MAX = 4_096;

interface Verdict {
  readonly atMs: number;
  /** Undefined for a confirmed process. */
  readonly refusal: Refusal | undefined;
}

export class SenderCheck {
  readonly #clusters: Clusters;
  readonly #clock: Clock;
  readonly #list: () => Promise<FleetList | undefined>;
  /** By process id. */
  readonly #verdicts = new Map<string, Verdict>();
  /** The checks under way, by process id and addresses. */
  readonly #asking = new Map<string, Promise<Refusal | undefined>>();
  #turn = 0;

  constructor(clusters: Clusters, clock: Clock, list: () => Promise<FleetList | undefined>) {
    this.#clusters = clusters;
    this.#clock = clock;
    this.#list = list;
  }

  /**
   * Returns the cached refusal at once, or '', and begins a check if one is due. So the first commands of a sender seldom wait for the
   * check.
   */
  notice(sender: LinkSenderId | undefined): string {
    if (sender === undefined) return '';
    void this.refuse(sender);
    return this.#verdicts.get(sender.processId)?.refusal?.problem ?? '';
  }

  /** Resolves with undefined if the commands of a sender are accepted. A sender that names no process is accepted unchecked. */
  async refuse(sender: LinkSenderId | undefined, offered?: FleetList): Promise<Refusal | undefined> {
    if (sender === undefined) return undefined;
    const known = this.#verdicts.get(sender.processId);
    if (known === undefined || known.refusal !== undefined) return await this.#check(sender, offered);
    if (this.#clock.monotonicMs() - known.atMs >= RECHECK_MS) {
      this.#remember(sender, undefined);
      void this.#check(sender, offered);
    }
    return undefined;
  }

  /** The same for a command about the fleet. Those of operators and of a promoted standby must also work from an unlisted address. */
  async refuseCommand(sender: LinkSenderId | undefined, command: AnyCommand): Promise<Refusal | undefined> {
    if (command.valueType !== 'FLEET' || command.intent === 'SCHEDULE') return await this.refuse(sender);
    if (command.intent !== 'ADOPT') return undefined;
    // A list may correct its sender's address, and is the only news that a cluster gets over a link that works in one direction.
    const refusal = await this.refuse(sender, command.value.list);
    if (refusal?.code !== status.UNAVAILABLE) return refusal;
    return command.value.timeline === 0 && (await this.#isHandOver(sender, command.value.list)) ? refusal : undefined;
  }

  /**
   * Whether the sender hands over the role of the home, which fires timer start events. If it is a clone, the original would fire them,
   * too.
   */
  async #isHandOver(sender: LinkSenderId | undefined, offered: FleetList): Promise<boolean> {
    const known = await this.#list();
    return known?.epoch === offered.epoch && known.homeId === sender?.clusterId && offered.homeId !== known.homeId;
  }

  async #check(sender: LinkSenderId, offered: FleetList | undefined): Promise<Refusal | undefined> {
    const list = offered ?? (await this.#list());
    const entry = list && entryOf(list, sender.clusterId);
    // A cluster that is not in the list needs no check here, because the partition refuses its commands.
    if (entry === undefined) return undefined;
    const key = `${sender.processId} ${entry.addresses.join()}`;
    const asking = this.#asking.get(key) ?? this.#ask(sender, entry).finally(() => this.#asking.delete(key));
    this.#asking.set(key, asking);
    return await asking;
  }

  /** It uses a connection of its own, and each address in turn, because a gateway may be cut off from the broker. */
  async #ask(sender: LinkSenderId, entry: FleetEntry): Promise<Refusal | undefined> {
    const first = this.#turn++ % Math.max(1, entry.addresses.length);
    const addresses = [...entry.addresses.slice(first), ...entry.addresses.slice(0, first)];
    const found = await this.#clusters.visit({ id: entry.id, addresses }, (cluster) => cluster.identify(sender.nodeId));
    const known = this.#verdicts.get(sender.processId);
    // A failed check does not revoke an earlier confirmation.
    if (isProblem(found) && known !== undefined && known.refusal === undefined) return undefined;
    const refusal = refusalOf(sender, entry, found);
    this.#remember(sender, refusal);
    return refusal;
  }

  #remember({ processId }: LinkSenderId, refusal: Refusal | undefined): void {
    this.#verdicts.delete(processId);
    this.#verdicts.set(processId, { atMs: this.#clock.monotonicMs(), refusal });
    const [oldest = ''] = this.#verdicts.keys();
    if (this.#verdicts.size > PROCESSES_MAX) this.#verdicts.delete(oldest);
  }
}

function refusalOf(sender: LinkSenderId, entry: FleetEntry, found: { readonly processId: string } | Refusal): Refusal | undefined {
  const remedy = "If the cluster has a new address, run 'millrace clusters add ADDRESS'";
  if (isProblem(found))
    return refuse(
      status.UNAVAILABLE,
      `${nameOf(entry)} does not confirm that the sender is its broker (${found.problem}), and is asked again. ${remedy}`,
    );
  if (found.processId === sender.processId) return undefined;
  return refuse(
    status.FAILED_PRECONDITION,
    `the sender is a clone: another process is broker ${sender.nodeId} of ${nameOf(entry)}. If this broker runs on a copy of a data folder, stop it. ${remedy}`,
  );
}
