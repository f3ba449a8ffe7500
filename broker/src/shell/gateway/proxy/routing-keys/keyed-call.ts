/**
 * Routes a message, or a command with a request id or a business id, from a proxy to a cluster. That id or correlation key is the *routing
 * key*, and a hash assigns it an *owner* cluster. When the list of clusters changes (a new *era*), a former owner may still hold the key.
 * So the former owners are asked first, and then the owner: no id is used twice.
 *
 * Each call carries a *claim*, which tells the cluster its role: `IF_HELD` (only answer a repeat or refuse a duplicate), `IF_KNOWN` (only
 * answer a repeat), `AS_OWNER` (no former owner holds the key), `AS_OWNER_LOCKED` (but one has its *start lock*, which allows one instance
 * per correlation key), or `IF_FREE` (take this message without an id unless it starts a process). A cluster that does not run the command
 * answers with a *verdict*, the reason.
 */

import { type Claim, type Verdict, verdictOf } from '../../../../core/protocol/claim.ts';
import { type FleetList, ownersOf } from '../../../../core/protocol/fleet-list.ts';
import { isPlace } from '../../../../core/protocol/message-places.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { claimedEra, formerOwnersOf, ownerOf } from '../../../../core/protocol/routing-key-owner.ts';
import { status } from '../../../../core/protocol/status.ts';
import { Backoff } from '../../../platform/backoff.ts';
import type { Random } from '../../../platform/random.ts';
import { sleep, type Timers } from '../../../platform/timers.ts';
import { lastResort } from '../../fleet/remedies.ts';
import type { CommandRpc } from '../../service/context/command-rpc.ts';
import type { Answered, ForwardOptions, WrittenCommand } from '../../service/context/submit.ts';
import { type Refusal, refuse } from '../../service/requests/refusal.ts';
import type { Clusters, ProxiedCluster } from '../clusters.ts';
import { doubtOf, lackOf, lacksBriefly, lacksDeployments, subscriptionLackOf } from './readiness.ts';
import type { Subject } from './subject.ts';

/** How often a call is routed again because a list or a cluster was out of date: once at once, then with pauses of about 1.6 s in all. */
const REPEATS_MAX = 7;
const PAUSES = { firstMs: 35, maxMs: 1_100 };

export interface KeyedCallParts {
  readonly clusters: Pick<Clusters, 'list' | 'all' | 'ofId' | 'pick' | 'noneAvailable' | 'refresh'>;
  readonly timers: Timers;
  readonly random: Random;
  /** By routing key: the searches for an earlier answer to a repeated request. Later calls wait for them, so that none overtakes. */
  readonly searches: Map<string, Promise<unknown>>;
}

interface Outcome<Response> {
  readonly result: Response | Refusal;
  readonly written?: WrittenCommand | undefined;
  /** Why the cluster has not run the command. */
  readonly verdict?: Verdict | undefined;
  /** Nothing has changed, and a newer list or a moment's wait may help. */
  readonly isEarly?: boolean;
}

/** One command with a routing key on its way through the proxy. */
export class KeyedCall<Request, Response> {
  readonly #parts: KeyedCallParts;
  readonly #rpc: CommandRpc<Request, Response>;
  readonly #request: Request;
  readonly #subject: Subject;
  readonly #options: ForwardOptions;

  constructor(parts: KeyedCallParts, rpc: CommandRpc<Request, Response>, request: Request, subject: Subject, options: ForwardOptions) {
    this.#parts = parts;
    this.#rpc = rpc;
    this.#request = request;
    this.#subject = subject;
    this.#options = options;
  }

  /** Calls `answered` once. */
  start(answered: Answered<Response>): void {
    this.#run().then(
      ({ result, written }) => answered(result, written),
      (bug: unknown) => answered(refuse(status.INTERNAL, `internal error: the command could not be routed: ${String(bug)}`), undefined),
    );
  }

  async #run(): Promise<Outcome<Response>> {
    const { clusters, timers, random } = this.#parts;
    const backoff = new Backoff(PAUSES, random);
    for (let attempt = 0; ; attempt++) {
      const { list } = clusters;
      if (list === undefined) return { result: clusters.noneAvailable() };
      const outcome = await (this.#subject.isFree ? this.#sendFree(list, attempt) : this.#sendBound(list));
      if (outcome.isEarly !== true || attempt === REPEATS_MAX || this.#options.isOver === true) return outcome;
      if (attempt > 0) await sleep(timers, backoff.nextMs());
      await clusters.refresh();
    }
  }

  /**
   * Sends a message without an id, which other clusters can take, too. It prefers the owner of its correlation key, which keeps the order.
   * If it starts a process, which only the cluster knows, it must go to the owner.
   */
  async #sendFree(list: FleetList, attempt: number): Promise<Outcome<Response>> {
    const { routingKey } = this.#subject;
    const isSimple = routingKey !== '' && formerOwnersOf(list, routingKey).length === 0;
    const isOwnerHung = isSimple && this.#parts.clusters.all.some(({ id, isHung }) => isHung === true && id === ownerOf(list, routingKey));
    const first = isSimple && !isOwnerHung ? await this.#askOwner(list, 'AS_OWNER') : undefined;
    if (first !== undefined && (!isUntouched(first) || (first.isEarly === true && this.#awaitsOwner(list, attempt)))) return first;
    const places = this.#places(list);
    let outcome: Outcome<Response> =
      places === undefined || first?.isEarly === true ? (first ?? { result: this.#parts.clusters.noneAvailable() }) : noPlace(places);
    for (const cluster of this.#candidates(list)) {
      if (places?.includes(cluster.id) === false) continue;
      // A correlation may try a cluster that lacks subscriptions, because it fails if it meets none. A published message could be lost.
      const lack = this.#subject.kind === 'message' ? subscriptionLackOf(this.#parts.clusters, cluster) : undefined;
      if (lack !== undefined) {
        outcome = early(`cluster ${cluster.id} ${lack}, so the message could miss its instance. If that lasts, see 'millrace clusters'`);
        continue;
      }
      outcome = await this.#ask(cluster, { era: claimedEra(list), claim: 'IF_FREE' });
      if (outcome.verdict === 'needsOwner') return first ?? (await this.#sendBound(list));
      if (!isUntouched(outcome)) break;
      cluster.counts.failOvers++;
    }
    return outcome;
  }

  /**
   * Whether to wait for the owner instead of using another cluster. The first attempt may have had old reports, and the last must not wait.
   */
  #awaitsOwner(list: FleetList, attempt: number): boolean {
    return attempt === 0 || (attempt < REPEATS_MAX && lacksBriefly(this.#parts.clusters, ownerOf(list, this.#subject.routingKey)));
  }

  /** The ids of the active clusters that may take the message; undefined if all may. A cluster checks that itself, too. */
  #places(list: FleetList): readonly number[] | undefined {
    const owners = ownersOf(list);
    const places = list.clusters.filter((entry) => owners.includes(entry.id) && isPlace(list, entry, this.#subject.routingKey));
    return places.length === owners.length ? undefined : places.map(({ id }) => id);
  }

  /** The active clusters that are up: first those that lack nothing and do not hang, and among them the owner. */
  *#candidates(list: FleetList): Generator<ProxiedCluster> {
    const { clusters } = this.#parts;
    const { routingKey } = this.#subject;
    const owner =
      routingKey === '' ? undefined : clusters.all.find(({ id, health }) => health === 'up' && id === ownerOf(list, routingKey));
    const tried: ProxiedCluster[] = [];
    const lacking: ProxiedCluster[] = [];
    for (let cluster = owner ?? clusters.pick(); cluster !== undefined; cluster = clusters.pick(tried)) {
      tried.push(cluster);
      if (cluster.isHung !== true && lackOf(clusters, cluster, this.#subject) === undefined) yield cluster;
      else lacking.push(cluster);
    }
    yield* lacking;
  }

  async #sendBound(list: FleetList): Promise<Outcome<Response>> {
    const formers = formerOwnersOf(list, this.#subject.routingKey);
    if (formers.length === 0) return await this.#askOwner(list, 'AS_OWNER');
    const known = decisiveOf(await this.#searchFirstAnswer(list, formers));
    if (known !== undefined) return known;
    const outcomes = await this.#askAll(formers, { era: claimedEra(list), claim: 'IF_HELD' });
    const isLocked = outcomes.some(({ verdict }) => verdict === 'locked');
    return decisiveOf(outcomes) ?? (await this.#askOwner(list, isLocked ? 'AS_OWNER_LOCKED' : 'AS_OWNER'));
  }

  /**
   * For a request id that is remembered beyond its run (`isLasting`): asks whether any cluster has answered this request before. The
   * cluster that holds the business id now may be another one, and would take the repeat for a new call.
   */
  async #searchFirstAnswer(list: FleetList, formers: readonly number[]): Promise<readonly Outcome<Response>[]> {
    const { searches } = this.#parts;
    const { routingKey, isLasting } = this.#subject;
    const own =
      isLasting === true ? this.#askAll([...formers, ownerOf(list, routingKey)], { era: claimedEra(list), claim: 'IF_KNOWN' }) : [];
    const turn = Promise.allSettled([searches.get(routingKey), own]).then(() => undefined);
    searches.set(routingKey, turn);
    await turn;
    if (searches.get(routingKey) === turn) searches.delete(routingKey);
    return await own;
  }

  /** Resolves when all have answered, or one holds the routing key. */
  #askAll(ids: readonly number[], claim: Claim): Promise<readonly Outcome<Response>[]> {
    return new Promise((resolve, reject) => {
      const outcomes: Outcome<Response>[] = [];
      const note = (id: number, outcome: Outcome<Response>): void => {
        const { result, isEarly } = outcome;
        const isSilent =
          isProblem<Refusal>(result) && result.code === status.UNAVAILABLE && isEarly !== true && outcome.verdict === undefined;
        outcomes.push(isSilent ? { result: unknowable(`cluster ${id} may still hold`, id, result) } : outcome);
        if (isHeld(outcome) || outcomes.length === ids.length) resolve(outcomes);
      };
      for (const id of ids) {
        const cluster = this.#parts.clusters.ofId(id);
        if (isProblem<Refusal>(cluster)) note(id, early(cluster.problem));
        // Without all deployments, the cluster would not know which of its start locks a message needs.
        else if (this.#subject.kind !== 'creation' && cluster.health === 'up' && lacksDeployments(this.#parts.clusters, cluster))
          note(id, early(`cluster ${id} may hold the correlation key of this call, and has not received all deployments yet`));
        else this.#ask(cluster, claim).then((outcome) => note(id, outcome), reject);
      }
    });
  }

  async #askOwner(list: FleetList, claim: Claim['claim']): Promise<Outcome<Response>> {
    const { clusters } = this.#parts;
    const owner = clusters.ofId(ownerOf(list, this.#subject.routingKey));
    if (isProblem<Refusal>(owner)) return early(owner.problem);
    if (owner.unavailable !== undefined) return { result: unknowable(`cluster ${owner.id} owns`, owner.id, owner.unavailable) };
    const lack = lackOf(clusters, owner, this.#subject);
    if (lack !== undefined) return early(`cluster ${owner.id} owns the id or correlation key of this call, and ${lack}`);
    return await this.#ask(owner, { era: claimedEra(list), claim });
  }

  #ask(cluster: ProxiedCluster, claim: Claim): Promise<Outcome<Response>> {
    const { caller, actor, isOver } = this.#options;
    if (isOver === true) return Promise.resolve({ result: refuse(status.CANCELLED, 'the caller has stopped waiting') });
    return new Promise((resolve) =>
      cluster.forward(this.#rpc, this.#request, { caller, actor, claim }, (result, written) =>
        resolve(isProblem<Refusal>(result) ? this.#refused(cluster, result, written) : { result, written }),
      ),
    );
  }

  #refused(cluster: ProxiedCluster, refusal: Refusal, written: WrittenCommand | undefined): Outcome<Response> {
    const { code, problem, reason } = refusal;
    const verdict = verdictOf(reason);
    if (verdict === 'oldEra' || verdict === 'newEra')
      return early(`the list of clusters is changing, and cluster ${cluster.id} has another one`);
    if (verdict === 'undecided')
      return {
        result: unavailable('the message starts several processes, and another cluster still runs one for its key: publish it instead'),
        verdict,
      };
    if (verdict !== undefined) return { result: unavailable(problem), verdict };
    if (reason?.name === 'NO_NEW_INSTANCES') return early(`cluster ${cluster.id} takes no new work at the moment`);
    const isUnmet = code === status.NOT_FOUND && this.#subject.kind === 'correlation';
    const doubt = isUnmet ? doubtOf(this.#parts.clusters, cluster, this.#subject) : undefined;
    return doubt === undefined
      ? { result: refusal, written }
      : { result: unavailable(`no subscription was found, but ${doubt}`), verdict: 'undecided' };
  }
}

function decisiveOf<Response>(outcomes: readonly Outcome<Response>[]): Outcome<Response> | undefined {
  return outcomes.find(isHeld) ?? outcomes.find(({ verdict }) => verdict !== 'notHeld' && verdict !== 'locked');
}

/** Whether a former owner has answered a repeat, or has refused a duplicate. */
function isHeld({ result }: Outcome<unknown>): boolean {
  return !isProblem<Refusal>(result) || result.code === status.ALREADY_EXISTS;
}

/** Whether a cluster has not looked at a message, so that another one may. */
function isUntouched({ result, verdict }: Outcome<unknown>): boolean {
  return verdict === undefined && isProblem<Refusal>(result) && result.code === status.UNAVAILABLE && result.isUnwritten === true;
}

function unavailable(problem: string): Refusal {
  return { ...refuse(status.UNAVAILABLE, problem), isUnwritten: true };
}

function early(problem: string): Outcome<never> {
  return { result: unavailable(`${problem}; repeat the call`), isEarly: true };
}

function noPlace(ids: readonly number[]): Outcome<never> {
  const remedy = `Repeat the call when one is back. ${lastResort('lost ID')}`;
  return {
    result: unavailable(`only the clusters ${ids.join(', ')} take messages with this correlation key, and none is reachable. ${remedy}`),
  };
}

function unknowable(relation: string, clusterId: number, cause: Refusal): Refusal {
  const remedy = `Repeat the call when it is back. ${lastResort(`lost ${clusterId}`)}, and allows duplicates`;
  return unavailable(
    `${relation} the id or correlation key of this call, so no other cluster can rule out a duplicate (${cause.problem}). ${remedy}`,
  );
}
