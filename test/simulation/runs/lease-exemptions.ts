/** When a walk may lose a job. The leases of its worker outlast the seed, so only a failure on the job's way can take one. */
import type { ActivatedJob } from '@millrace/proto/gateway';
import { entryOf, isNewerList } from '../../../broker/src/core/protocol/fleet-list.ts';
import { clusterOfKey } from '../../../broker/src/core/protocol/key.ts';
import type { Channel } from '../../../broker/src/shell/gateway/fleet/channel.ts';
import type { Actors } from '../fleet/actors.ts';
import { hostOfChannel } from '../fleet/sim-grpc.ts';
import { HISTORY_REMOVED, JOB_FOR_CUT_PROXY, JOB_NOT_PASSED_ON, JOB_OF_GATEWAY } from '../world/exemptions.ts';
import { hostOf } from '../world/sim-brokers.ts';
import type { Span } from '../world/world.ts';
import type { Cluster } from './stages.ts';

/** After a failure, members may take each other for dead for so long. Virtual milliseconds. */
const RECONNECT_MS_MAX = 5_000;
/** The way of a job from a proxy to its worker, or of its confirmation to the cluster. Virtual milliseconds. */
const PASSING_MS_MAX = 200;

/** A proxy withdraws its offers at the other clusters 50 to 60 ms after a poll has got a job, and that must reach them. */
const PROXY_OFFER_MS = 100;

export interface Delivery {
  readonly job: ActivatedJob;
  readonly channel: Channel;
  readonly atMs: number;
}

/** Each counts the case that it covers. */
export interface LeaseExemptions {
  /** For so long after a poll, its gateway may take the next job for the same worker. Virtual milliseconds. */
  readonly offerMs: number;
  /** A job is offered again that the worker has. */
  coversSecondOffer(delivery: Delivery): boolean;
  /** A job of this type is leased, and none of the polls since `fromMs` has got it. */
  coversMissingJob(type: string, fromMs: number): boolean;
  /** Notes a poll, from its start to the end of `offerMs`. */
  polled?(type: string, proxy: string, span: Span): void;
  /** This run shows as running, though no worker has got it. A proxy may have been unable to withdraw its offer for the type. */
  coversStaleOffer?(type: string, key: bigint): boolean;
  /** A job of this type was on a stream to a proxy when that ended. */
  coversStrandedJob?(type: string): boolean;
  /** This run has ended, and the way from its key leads through a cluster that is out of the fleet now. */
  coversEndedRun?(key: bigint): boolean;
}

const lasting = ({ fromMs, untilMs }: Span): Span => ({ fromMs, untilMs: untilMs + RECONNECT_MS_MAX });

/** The leader offers a job again if its gateway goes silent before it has confirmed the delivery. */
export function clusterExemptions({ world, faults }: Cluster): LeaseExemptions {
  return {
    offerMs: 0,
    coversSecondOffer({ job, channel, atMs }) {
      const deaths = faults.deaths.filter(({ member }) => hostOf(member) === hostOfChannel(channel));
      const passing = { fromMs: atMs - PASSING_MS_MAX, untilMs: atMs + PASSING_MS_MAX };
      return world.exempts(JOB_OF_GATEWAY, `job ${job.key}`, [passing], [...deaths, ...faults.disconnections.map(lasting)]);
    },
    coversMissingJob(type, fromMs) {
      const failures = [...faults.deaths, ...faults.disconnections].map(lasting);
      return world.exempts(JOB_NOT_PASSED_ON, `a job of ${type}`, [{ fromMs, untilMs: world.nowMs }], failures);
    },
  };
}

/** A job that a cluster has sent to a proxy keeps its lease if their stream breaks. */
export function fleetExemptions({ world, fleet, faults, mover }: Actors): LeaseExemptions {
  const keysFrom = (key: bigint): bigint[] => [
    key,
    ...[...mover.formerKeys].flatMap(([later, former]) => (former === key ? keysFrom(later) : [])),
  ];
  const polls: (Span & { readonly type: string; readonly proxy: string })[] = [];
  return {
    offerMs: PROXY_OFFER_MS,
    polled: (type, proxy, span) => void polls.push({ ...span, type, proxy }),
    coversStrandedJob(type) {
      const now = fleet.strandedJobs.some((job) => job.type === type) ? [{ fromMs: world.nowMs, untilMs: world.nowMs }] : [];
      return world.exempts(JOB_FOR_CUT_PROXY, `a job of ${type}`, world.nowMs, now);
    },
    coversStaleOffer(type, key) {
      const hosts = fleet.cluster(clusterOfKey(key)).brokers.map(({ host }) => host);
      const cuts = faults.outages.filter((outage) =>
        polls.some(
          (poll) =>
            poll.type === type &&
            outage.hosts.includes(poll.proxy) &&
            (outage.hosts.length === 1 || outage.hosts.some((host) => hosts.includes(host))) &&
            outage.fromMs <= poll.untilMs &&
            poll.fromMs <= outage.untilMs,
        ),
      );
      return world.exempts(JOB_FOR_CUT_PROXY, `run ${key}`, world.nowMs, cuts.map(lasting));
    },
    coversSecondOffer({ job, atMs }) {
      const way = fleet.cluster(clusterOfKey(job.key)).brokers.map(({ host }) => host);
      const failures = faults.outages.filter(({ hosts }) => hosts.some((host) => way.includes(host)));
      const passing = { fromMs: atMs - PASSING_MS_MAX, untilMs: atMs + PASSING_MS_MAX };
      return world.exempts(JOB_OF_GATEWAY, `job ${job.key}`, [passing], failures);
    },
    coversEndedRun(key) {
      const lists = fleet.leaders.flatMap((replica) => replica.state().fleet.list ?? []);
      const newest = lists.find((list) => !lists.some((other) => isNewerList(other, list)));
      const isOut = keysFrom(key).some((one) => newest && entryOf(newest, clusterOfKey(one)) === undefined);
      const whileOut = isOut ? [{ fromMs: world.nowMs, untilMs: world.nowMs }] : [];
      return world.exempts(HISTORY_REMOVED, `run ${key}`, world.nowMs, whileOut);
    },
    coversMissingJob: (type, fromMs) =>
      world.exempts(JOB_NOT_PASSED_ON, `a job of ${type}`, [{ fromMs, untilMs: world.nowMs }], faults.outages),
  };
}
