/**
 * The warnings for fleet commands that can lose work or do it twice: declaring a cluster lost, forcing a new *home* (the cluster that takes
 * deployments and fires timer start events), leaving a fleet, and adding a *foreign* cluster (one that speaks only Zeebe's protocol).
 */

/** A cluster as the client library lists it. */
interface FleetCluster {
  readonly clusterId: number;
  readonly reachable: boolean | undefined;
  readonly foreign: boolean;
  readonly problems: readonly string[];
}

export const ZERO_WEIGHT =
  "it still gets the instances whose business or request ids it owns, unless you 'drain' it. It gives those ids up once all clusters answer";

const bullet = (line: string): string => `- ${line}`;

export function costOfLoss({ clusterId: id, reachable, foreign, problems }: FleetCluster): readonly string[] {
  const answers = reachable === true ? [`Cluster ${id} still answers. 'millrace clusters drain ${id}' retires it without any loss.`] : [];
  const standby = `If cluster ${id} has a standby, promote that instead with 'millrace admin promote --force'. That needs no 'lost', and keeps its ids.`;
  return [
    ...answers,
    ...problems.map((problem) => `Cluster ${id}: ${problem}`),
    ...(foreign ? [] : [standby]),
    `If you declare cluster ${id} lost, you accept this:`,
    ...risksOfLoss(id, foreign).map(bullet),
    `Its data is not deleted. If it returns, 'millrace clusters activate ${id}' takes it back.`,
  ];
}

export function risksOfLoss(id: number, isForeign: boolean): readonly string[] {
  if (isForeign) return ['It gets no messages, signals or deployments, also not later. Its instances miss them.'];
  return [
    'Request, business and message ids that it holds can be used a second time, so a repeated call can start a second instance.',
    'Its instances, and the messages that it has accepted, are out of reach. Searches leave it out.',
    'Messages that were offered to its instances are kept, and so are the newest 10,000 signals of each partition.',
    'Later messages for its instances wait for it only within their time to live. That lasts until you activate it, even if it is back and its jobs run.',
    'Its schedules are gone until you set them again. Setting all schedules is safe, because the others stay as they are.',
    'If it is only cut off, its instances, timers, schedules and workers go on there, so a schedule that is set again starts twice.',
    `Instances that were moving to it stay frozen until you activate it, or run 'millrace clusters remove ${id}'. After a removal, they lack the messages, variables and job results that their copies there have taken.`,
  ];
}

export function risksOfForce(id: number): readonly string[] {
  return [
    `Deployments that cluster ${id} does not have are deleted everywhere: deploy them again.`,
    'The next version of each process, decision and form is 1,000 higher.',
  ];
}

export function costOfForce({ clusterId: id }: FleetCluster, homeId: number | undefined): readonly string[] {
  // A home that was restored from a backup is forced in its own place.
  const isOther = id !== homeId;
  const ofOther = [
    '- Timer start events go on from the due dates that the home has copied to the others. One that has fired since then fires again.',
    `- If cluster ${homeId} is only cut off, it fires them too, and takes deployments that are deleted later. Stop it if you can.`,
    `- Suspensions and job limits are those that cluster ${id} has.`,
    `Calls with ids of cluster ${homeId} stay refused until it returns, its standby is promoted, or you run 'millrace clusters lost ${homeId}'.`,
  ];
  return [
    `If cluster ${id} becomes the home ${isOther ? `in place of cluster ${homeId}` : 'again after a restore'}, you accept this:`,
    ...risksOfForce(id).map(bullet),
    ...(isOther ? ofOther : [`Cluster ${id} is the home already. If it works as the home, nothing changes.`]),
  ];
}

export function costOfParting(id: number): readonly string[] {
  return [
    `Cluster ${id} will take new instances and deployments by itself. It no longer gets the messages of its former fleet.`,
    'Its timer start events fire beside those of that fleet. Instances that were moving from or to it can run in both.',
  ];
}

/** `hasGivenId`: the operator has chosen its id, so the proxies may translate its keys. */
export function costOfForeign(id: number, hasGivenId: boolean): readonly string[] {
  const keys = `Unless its keys had the id ${id} before, they are translated. Send the proxy no key from before: it would name something in another cluster.`;
  return [
    `Business ids and request ids are not checked in cluster ${id}, and the messages that it has buffered reach only its own instances.`,
    ...(hasGivenId ? [keys] : []),
  ];
}
