/**
 * The runs of `npm run bench suite`, with their figures and bars. Those that need a quiet machine come first.
 *
 * A run has the benchmark with its flags in `bench`, and its `minutes` with five pairs on two cores. `pairs` says how
 * it gets them: in turn with the older `build` (its `commit`, if it names one), with `temporal` or `bullmq`,
 * by a `repetition` of the benchmark, or as the `rounds` of the benchmark itself. Without it, the benchmark runs once.
 *
 * A figure is a `value` in a `unit`, or its ratio to a `base`. Its bar is `atMost` or `atLeast`.
 */

/** The commit that the bars are ratios to. */
export const BASE_COMMIT = 'e6c3c09';
/** Filled data folders stay here while the suite runs. */
export const DATA_FOLDER = '.cache/bench-data';

/** The longest stop of an event loop, in milliseconds of processor time. */
const STOP_MS_MAX = 50;
/** The longest wait that the inbox of a partition accepts, in milliseconds. */
const INBOX_WAIT_MS_MAX = 500;
/** The age of a job counts from the call of the client, and calls can overtake each other until they are written. Milliseconds. */
const OVERTAKING_MS_MAX = 250;

/** What the runs cover together. */
export const subjects = {
  a: 'creations',
  b: 'one task',
  c: 'latency',
  d: 'messages',
  e: 'ten tasks',
  f: 'timers',
  g: 'a large state',
  h: 'a cluster',
  i: 'growth',
  j: 'exporters',
  k: 'bytes and memory',
  l: 'overload and backlog',
  m: 'default settings',
};

/** A figure of this build, from the lines that have the members of `where`. */
const own = (name, where = {}) => ({ side: 'own', name, where });
/** The same of the other build or engine. */
const other = (name, where = {}) => ({ side: 'other', name, where });
const paired = (name, where) => ({ value: own(name, where), base: other(name, where) });

const cpu = 'brokerCpuMicros';
const grown = (kind, what, bar = {}) => [
  {
    id: `${kind}-cpu`,
    text: `CPU per instance with ${what}, against an empty broker`,
    value: own(`${cpu}.full`, { kind }),
    base: own(`${cpu}.empty`, { kind }),
    unit: 'us',
    ...bar,
  },
  { id: `${kind}-stop`, text: `Longest stop with ${what}`, value: own('longestStopMs.all', { kind }), unit: 'ms', atMost: STOP_MS_MAX },
];
const shaped = (shape, text) => ({ id: shape, text, value: own(cpu, { shape }), unit: 'us' });
const exported = (name, what) => [
  { id: `${name}-cpu`, text: `CPU per instance ${what}, against none`, value: own(`${cpu}.${name}`), base: own(`${cpu}.off`), unit: 'us' },
  {
    id: `${name}-rate`,
    text: `Instances per second ${what}, against none`,
    value: own(`instancesPerSecond.${name}`),
    base: own('instancesPerSecond.off'),
  },
];
const lost = (phase, text) => ({ id: `${phase}-lost`, text, value: own('lost', { phase }), unit: 'instances', atMost: 0 });

/** A run of the benchmark `end-to-end`. `bars` has the bars of some figures, by their ids. */
function withDefaults(id, what, flags, opponent, bars) {
  const figures = [
    ['rate', 'instances per second', 'instancesPerSecond', 'per second'],
    ['server', 'CPU of the servers', cpu, 'us'],
    ['both', 'CPU of servers and client', 'bothCpuMicros', 'us'],
    ['p50', 'latency, p50', 'createToCompletedMs.p50', 'ms'],
    ['p99', 'latency, p99', 'createToCompletedMs.p99', 'ms'],
    ...(opponent === 'bullmq' ? [] : [['memory', 'memory of the largest broker', 'megabytes', 'MB']]),
  ];
  const against = opponent === 'bullmq' ? 'BullMQ' : opponent;
  return {
    id: `default-${id}`,
    letters: 'm',
    minutes: 5,
    bench: `end-to-end ${flags}`,
    ...(opponent === 'bullmq' ? { pairs: opponent } : { pairs: 'build', commit: opponent }),
    figures: figures.map(([name, text, member, unit]) => ({
      id: name,
      text: `${what}, against ${against}: ${text}`,
      ...paired(member),
      unit,
      ...bars[name],
    })),
  };
}
const repaired = (id, what, flags, bars) =>
  withDefaults(id, `Repair, ${what}`, `--shape repair ${flags}`, 'adbfbacb', { memory: { atMost: 1 }, ...bars });

export const runs = [
  withDefaults('job', 'One job, 256 in flight', '--in-flight 256', 'bullmq', { rate: { atLeast: 1.8 }, both: { atMost: 0.55 } }),
  withDefaults('lone', 'One job at a time', '--in-flight 1', 'bullmq', { p50: { atMost: 1.5 }, both: { atMost: 2 } }),
  repaired('repair', 'one broker, 256 in flight', '--in-flight 256', { both: { atMost: 0.5 } }),
  repaired('cluster', 'three brokers, 256 in flight', '--brokers 3 --in-flight 256', { server: { atMost: 0.33 }, p99: { atMost: 0.2 } }),
  repaired('cluster-32', 'three brokers, 32 in flight', '--brokers 3 --in-flight 32', { rate: { atLeast: 3 } }),
  {
    id: 'cpu',
    letters: 'b',
    minutes: 12,
    bench: 'one-task --protocol zeebe --in-flight 64 --warm-up 32 --seconds 12 --read-model off,sqlite',
    pairs: 'build',
    figures: [
      {
        id: 'plain',
        text: "CPU per instance by Zeebe's protocol, 64 at a time",
        ...paired(cpu, { readModel: 'off' }),
        unit: 'us',
        atMost: 0.25,
      },
      {
        id: 'read-model',
        text: 'The same with the read model; the older build has none',
        value: own(cpu, { readModel: 'sqlite' }),
        base: other(cpu, { readModel: 'off' }),
        unit: 'us',
        atMost: 0.35,
      },
    ],
  },
  {
    id: 'lone',
    letters: 'b',
    minutes: 7,
    bench: 'one-task --protocol zeebe --in-flight 1 --warm-up 32 --seconds 6',
    pairs: 'build',
    figures: [
      { id: 'cpu', text: 'CPU per instance, one at a time', ...paired(cpu), unit: 'us', atMost: 0.4 },
      { id: 'time', text: 'Time from creation to end, one at a time, median', ...paired('createToCompletedMs.p50'), atMost: 0.5 },
    ],
  },
  {
    id: 'sdk',
    letters: 'b',
    minutes: 4,
    bench: 'one-task --protocol sdk --in-flight 64 --warm-up 10 --seconds 10',
    pairs: 'build',
    figures: [
      { id: 'cpu', text: 'CPU per instance of broker, client and worker together', ...paired('bothCpuMicros'), unit: 'us', atMost: 0.5 },
    ],
  },
  {
    id: 'latency',
    letters: 'c',
    minutes: 5,
    bench: 'latency --shares 0.5 --seconds 10',
    pairs: 'build',
    figures: [
      { id: 'job', text: "Time from creation to job at half of each build's limit, 99 %", ...paired('createToJobMs.p99'), atMost: 0.4 },
    ],
  },
  {
    id: 'restart',
    letters: 'gk',
    minutes: 3.5,
    bench: `open --instances 0,100000 --starts 1 --data ${DATA_FOLDER}`,
    pairs: 'build',
    figures: [
      { id: 'memory', text: 'Memory for each of 100,000 waiting instances, after a start', ...paired('bytesPerInstance'), atMost: 0.2 },
      {
        id: 'time',
        text: 'Time from kill -9 to the first job with 100,000',
        ...paired('firstJobMs.median', { instances: 100_000 }),
        atMost: 0.1,
      },
    ],
  },
  {
    id: 'restart-million',
    letters: 'g',
    minutes: 3,
    bench: `open --instances 100000,1000000 --starts 1 --data ${DATA_FOLDER}`,
    pairs: 'repetition',
    figures: [
      {
        id: 'time',
        text: 'Time from kill -9 to the first job with 1,000,000, against 100,000',
        value: own('firstJobMs.median', { instances: 1_000_000 }),
        base: own('firstJobMs.median', { instances: 100_000 }),
        atMost: 2,
      },
    ],
  },
  {
    id: 'million',
    letters: 'gi',
    minutes: 4,
    bench: 'growth --only waiting',
    pairs: 'rounds',
    figures: grown('waiting', '1,000,000 waiting instances', { atMost: 1.15 }),
  },
  {
    id: 'overload',
    letters: 'l',
    minutes: 10,
    bench: 'overload --only peak,overload,burst --peak-seconds 15',
    pairs: 'repetition',
    figures: [
      { id: 'peak', text: 'Share of the peak that is left with four times the load for 60 s', value: own('shareOfPeak'), atLeast: 0.9 },
      { id: 'refusals', text: 'Share of the CPU for refused calls, sent again alone', value: own('refusalsShareOfCpu'), atMost: 0.05 },
      {
        id: 'wait',
        text: 'Time to the answer of an accepted creation meanwhile, 99 %',
        value: own('waitMs.p99', { phase: 'overload' }),
        unit: 'ms',
        atMost: INBOX_WAIT_MS_MAX,
      },
      {
        id: 'late',
        text: `Share of the calls of a burst that take longer than ${INBOX_WAIT_MS_MAX} ms in the broker`,
        value: own('lateShare'),
        atMost: 0.01,
      },
      lost('burst', "Not completed after a burst of ten seconds' work"),
    ],
  },
  {
    id: 'shapes',
    letters: 'ade',
    minutes: 1,
    bench: 'shapes --only task,tasks,message,create --seconds 6',
    figures: [
      shaped('create', 'CPU for a creation alone'),
      shaped('task', 'CPU per instance with one task, by our job stream'),
      shaped('tasks', 'CPU per instance with ten tasks'),
      shaped('message', 'CPU per instance with a message and a task'),
    ],
  },
  {
    id: 'exporter',
    letters: 'j',
    minutes: 1.5,
    bench: 'exporter',
    pairs: 'rounds',
    figures: [...exported('files', 'with an exporter to files'), ...exported('stalled', 'with an exporter whose target is down')],
  },
  {
    id: 'cluster',
    letters: 'h',
    minutes: 4,
    bench: 'one-task --protocol zeebe --in-flight 64 --warm-up 10 --seconds 8 --brokers 1,3',
    pairs: 'repetition',
    figures: [
      {
        id: 'cpu',
        text: 'CPU per instance of three brokers with a replica each, against one',
        value: own(cpu, { brokers: 3 }),
        base: own(cpu, { brokers: 1 }),
        unit: 'us',
      },
    ],
  },
  {
    id: 'processes',
    letters: 'h',
    minutes: 3.5,
    bench: 'one-task --protocol zeebe --in-flight 64 --warm-up 10 --seconds 6 --processes 1,2 --partitions 2',
    pairs: 'repetition',
    figures: [
      {
        id: 'cpu',
        text: 'CPU per instance with a process for each of two partitions, against one for both',
        value: own(cpu, { processes: 2 }),
        base: own(cpu, { processes: 1 }),
        unit: 'us',
      },
    ],
  },
  {
    id: 'timers',
    letters: 'f',
    minutes: 2.5,
    bench: 'growth --only timers --seconds 2',
    pairs: 'rounds',
    figures: grown('timers', '100,000 timers due at once'),
  },
  {
    id: 'growth',
    letters: 'di',
    minutes: 4,
    bench: 'growth --only messages,types,versions --seconds 2',
    pairs: 'rounds',
    figures: [
      ...grown('messages', '100,000 message subscriptions'),
      ...grown('types', '1,000 job types and idle workers'),
      ...grown('versions', '10,000 versions'),
    ],
  },
  {
    id: 'cluster-timers',
    letters: 'fh',
    minutes: 1,
    bench: 'heartbeats --only timers',
    figures: [
      { id: 'leader', text: 'Longest stop of a leader with 100,000 timers', value: own('leaderStopMs'), unit: 'ms', atMost: STOP_MS_MAX },
      { id: 'follower', text: 'Longest stop of its followers', value: own('followerStopMs'), unit: 'ms', atMost: STOP_MS_MAX },
    ],
  },
  {
    id: 'engine',
    letters: 'b',
    minutes: 0.5,
    bench: 'engine',
    figures: [{ id: 'cpu', text: 'CPU per instance of the engine and the codec alone', value: own('cpuMicros'), unit: 'us' }],
  },
  {
    id: 'log',
    letters: 'k',
    minutes: 1,
    bench: 'log-bytes',
    pairs: 'build',
    figures: [
      {
        id: 'bytes',
        text: 'Bytes of the log per instance, beyond the variables that were sent',
        ...paired('beyondPayloadBytes'),
        atMost: 0.5,
      },
    ],
  },
  {
    id: 'backlog',
    letters: 'l',
    minutes: 8,
    bench: 'overload --only peak,backlog --peak-seconds 10',
    figures: [
      {
        id: 'order',
        text: 'Oldest first after five minutes without a worker: a job is older than one before it by',
        value: own('jobOlderThanTheLastMs', { phase: 'backlog' }),
        unit: 'ms',
        atMost: OVERTAKING_MS_MAX,
      },
      lost('backlog', 'Not completed of that backlog'),
    ],
  },
  {
    id: 'temporal',
    letters: 'b',
    minutes: 8,
    bench: 'one-task --protocol zeebe --in-flight 64 --warm-up 20 --seconds 15',
    pairs: 'temporal',
    figures: [{ id: 'cpu', text: 'CPU per instance against Temporal with its PostgreSQL', ...paired(cpu), unit: 'us', atMost: 1 / 150 }],
  },
];

/** What runs in turn with this build; undefined if nothing does. */
export function opponentOf({ pairs, commit = BASE_COMMIT }, wanted = '') {
  return { build: wanted || commit, temporal: 'temporal', bullmq: 'bullmq' }[pairs];
}
