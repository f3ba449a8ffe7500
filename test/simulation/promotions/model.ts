/**
 * A model of one move between two clusters that both have a standby, small enough to visit every state. A packet stays in the
 * network for ever, so it can come late, twice or never. A replaced site runs on, as one does that is only cut off.
 */

/** Simpler designs. Each of them loses or doubles something. */
export type Shortcut =
  | 'the source sends before it has archived'
  | 'the target answers before it has archived'
  | 'a subscription is readdressed before the arrival is archived'
  | 'the barrier does not look for the fence'
  | 'the standby reads the archive before it writes the fence'
  | 'the standby is promoted as it is'
  | 'the source thaws when the target is promoted'
  | 'a planned promotion does not stop the intake';

type Step = 'sealed' | 'calledOff' | 'moved' | 'thawed' | 'arrived' | 'declined';
type Packet = 'import' | 'refuse' | 'taken' | 'refused' | 'readdress';
type Role = 'source' | 'target';

interface Cluster {
  /** The logs of the first site, and of the standby after its promotion. */
  former: Step[];
  promoted: Step[] | null;
  /** Steps of the first site that the archive has, and that the standby has read last; -1 before that. */
  archived: number;
  read: number;
  isPlanned: boolean;
  isFenced: boolean;
}

interface World extends Record<Role, Cluster> {
  /** Where a third cluster sends the messages of the instance. */
  subscription: Role;
  network: Partial<Record<Packet, true>>;
}

/** `isChoice`: an operator does it, or never. All other steps happen sooner or later. */
type Go = (label: string, change: (next: World) => unknown, isChoice?: boolean) => void;

const SENT: Readonly<Partial<Record<Step, readonly Packet[]>>> = {
  sealed: ['import'],
  calledOff: ['refuse'],
  arrived: ['taken', 'readdress'],
  declined: ['refused'],
};

function nextSteps(
  { network, target }: World,
  role: Role,
  log: readonly Step[],
  shortcut?: Shortcut,
): readonly (Step | false | undefined)[] {
  const last = log.at(-1);
  // A target may decline for reasons of its own, also what its former timeline had taken.
  if (role === 'target') return last === undefined ? [network.import && 'arrived', (network.import ?? network.refuse) && 'declined'] : [];
  if (last !== 'sealed' && last !== 'calledOff') return [last === undefined && 'sealed'];
  const givesUp = shortcut === 'the source thaws when the target is promoted' && target.promoted !== null;
  return [last === 'sealed' && 'calledOff', network.taken && 'moved', (network.refused ?? givesUp) && 'thawed'];
}

/** The output commit of the first site. */
function mayLeave({ archived, isFenced }: Cluster, role: Role, index: number, packet: Packet, shortcut?: Shortcut): boolean {
  if (
    shortcut === (role === 'source' ? 'the source sends before it has archived' : 'the target answers before it has archived') &&
    packet !== 'readdress'
  )
    return true;
  if (shortcut === 'a subscription is readdressed before the arrival is archived' && packet === 'readdress') return true;
  return index < archived && (!isFenced || shortcut === 'the barrier does not look for the fence');
}

function moveSteps(world: World, role: Role, site: 'former' | 'promoted', go: Go, shortcut?: Shortcut): void {
  const [cluster, log] = [world[role], world[role][site]];
  if (log === null) return;
  const isQuiescent = site === 'former' && cluster.isPlanned && shortcut !== 'a planned promotion does not stop the intake';
  for (const step of isQuiescent ? [] : nextSteps(world, role, log, shortcut))
    if (step) go(`${site} ${role}: ${step}`, (next) => next[role][site]?.push(step), step === 'sealed' || step === 'calledOff');
  const packets = log.flatMap((step, index) =>
    (SENT[step] ?? []).filter((packet) => site === 'promoted' || mayLeave(cluster, role, index, packet, shortcut)),
  );
  for (const packet of packets) go(`${site} ${role} sends ${packet}`, (next) => Object.assign(next.network, { [packet]: true }));
}

function promotionSteps(world: World, role: Role, go: Go, shortcut?: Shortcut): void {
  const { former, promoted, archived, read, isPlanned, isFenced } = world[role];
  const set = (label: string, changes: Partial<Cluster>, isChoice = false): void =>
    go(`${role}: ${label}`, (next) => Object.assign(next[role], changes), isChoice);
  if (archived < former.length) set('archives', { archived: archived + 1 });
  if (promoted !== null) return;
  if (!isFenced) set('planned promotion', { isPlanned: true }, true);
  if (!isPlanned || archived === former.length) set('fence', { isFenced: true }, !isPlanned);
  if (isFenced || (!isPlanned && shortcut === 'the standby reads the archive before it writes the fence'))
    set('standby reads', { read: archived });
  if (isFenced && read >= 0) set('promoted', { promoted: former.slice(0, isPlanned ? archived : read) });
  if (!isPlanned && shortcut === 'the standby is promoted as it is') set('promoted as it is', { promoted: [], isFenced: true }, true);
}

function violation(world: World, isAtRest: boolean): string | undefined {
  const [source, target] = [world.source, world.target].map(({ former, promoted }) => (promoted ?? former).at(-1));
  const [atSource, atTarget] = [source === undefined || source === 'thawed', target === 'arrived'];
  const hasLost = ({ isPlanned, former, promoted }: Cluster): boolean =>
    isPlanned && promoted !== null && former.some((step, index) => promoted[index] !== step);
  if (atSource && atTarget) return 'runs twice';
  if (hasLost(world.source) || hasLost(world.target)) return 'planned loss';
  if (!isAtRest) return undefined;
  if (!atSource && !atTarget) return 'runs nowhere';
  return world.subscription === (atSource ? 'source' : 'target') ? undefined : 'messages go astray';
}

/** Visits all states. `failure`: the first violation with the shortest way to it; empty if there is none. */
export function explore(shortcut?: Shortcut): { readonly states: number; readonly failure: string } {
  const cluster: Cluster = { former: [], promoted: null, archived: 0, read: -1, isPlanned: false, isFenced: false };
  const keyOf = (world: World): string => JSON.stringify({ ...world, network: Object.fromEntries(Object.entries(world.network).sort()) });
  const ways = new Map([[keyOf({ source: cluster, target: cluster, subscription: 'source', network: {} }), 'start']]);
  for (const [key, way] of ways) {
    const world = JSON.parse(key) as World;
    let isAtRest = true;
    const go: Go = (label, change, isChoice = false) => {
      const next = JSON.parse(key) as World;
      change(next);
      const nextKey = keyOf(next);
      isAtRest &&= isChoice || nextKey === key;
      if (!ways.has(nextKey)) ways.set(nextKey, `${way}, ${label}`);
    };
    for (const role of ['source', 'target'] as const) {
      for (const site of ['former', 'promoted'] as const) moveSteps(world, role, site, go, shortcut);
      promotionSteps(world, role, go, shortcut);
    }
    if (world.network.readdress) go('readdressed', (next) => Object.assign(next, { subscription: 'target' }));
    const broken = violation(world, isAtRest);
    if (broken !== undefined) return { states: ways.size, failure: `${broken} after ${way}` };
  }
  return { states: ways.size, failure: '' };
}
