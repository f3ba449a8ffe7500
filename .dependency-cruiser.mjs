/**
 * Says which folder may import which, as docs/internals/architecture.md shows it. Tests may import anything.
 * tools/check/borders.mjs runs these rules.
 */

const core = '^broker/src/core/';
const shell = '^broker/src/shell/';
const summaries = '^broker/src/summaries/';
const engine = `${core}engine/`;
const elements = `${engine}bpmn/elements/`;

/** One border: modules below `from` (but not `except`) must not import modules below `to` (but not `unless`). */
function border(name, comment, [from, except], [to, unless]) {
  return {
    name,
    comment,
    severity: 'error',
    from: { path: from, ...(except ? { pathNot: except } : {}) },
    to: { path: to, ...(unless ? { pathNot: unless } : {}) },
  };
}

/**
 * The folders of the shell from the bottom, each with those that it may import besides `platform`. The name of a subject
 * stands for all of its folders that are listed earlier, and `subject/*` for the files that lie directly in it.
 */
const layers = {
  platform: [],

  'partition/log': [],
  'partition/store': [],
  'partition/replica': ['partition'],

  'cluster/peers': ['partition/replica'],
  'cluster/plan': ['partition/replica'],
  'cluster/view': ['partition/replica', 'cluster'],
  'cluster/upgrade': ['partition/replica', 'cluster'],
  'cluster/clocks': ['partition/replica', 'cluster/peers'],
  'cluster/routing': ['partition/replica', 'cluster/peers'],
  'cluster/replicas': ['partition', 'cluster'],
  'cluster/groups': ['partition/replica', 'cluster'],
  'cluster/placement': ['partition/replica', 'cluster'],
  'cluster/*': ['partition', 'cluster'],

  'downstream/exporters': ['partition', 'cluster'],
  'downstream/read-model': ['partition', 'cluster/peers', 'downstream'],
  'downstream/alerts': ['downstream/exporters', 'downstream/read-model'],
  'downstream/archive': ['partition', 'cluster', 'downstream'],
  'downstream/restore': ['partition', 'cluster', 'downstream'],
  'downstream/standby': ['partition/replica', 'cluster/replicas', 'downstream/read-model', 'downstream/archive', 'downstream/restore'],
  'downstream/*': ['partition/replica', 'cluster', 'downstream/exporters', 'downstream/read-model', 'downstream/alerts'],

  'gateway/service': ['partition/replica', 'cluster', 'downstream/exporters', 'downstream/read-model', 'downstream/archive'],
  'gateway/fleet': ['gateway/service'],
  'gateway/link': ['cluster/clocks', 'cluster/routing', 'cluster/replicas', 'cluster/*', 'downstream/restore', 'gateway'],
  'gateway/proxy': ['partition/replica', 'downstream/read-model', 'gateway/service', 'gateway/fleet'],

  'api/wire': [],
  'api/access': ['cluster/peers', 'gateway/service', 'api'],
  'api/http': ['gateway', 'api'],
  'api/management': ['partition/replica', 'cluster', 'downstream', 'gateway', 'api'],
  'api/grpc': ['gateway', 'api/wire', 'api/access', 'api/http'],
  'api/zeebe': ['gateway', 'api/wire', 'api/grpc'],
  'api/fleet': ['partition/replica', 'downstream/read-model', 'gateway', 'api/wire', 'api/grpc'],
  'api/v1': ['partition/replica', 'downstream/read-model', 'gateway', 'api/wire', 'api/grpc', 'api/zeebe', 'api/fleet'],
  'api/rest': ['partition/replica', 'downstream/read-model', 'gateway', 'api/wire', 'api/access', 'api/http', 'api/zeebe'],
  'api/history': ['partition/replica', 'downstream/read-model', 'gateway', 'api/wire', 'api/http', 'api/grpc', 'api/zeebe', 'api/rest'],
  'api/server': ['gateway', 'api'],
  'api/proxy': ['gateway', 'api'],
  'api/testing': ['partition/replica', 'gateway', 'api'],
};

/** Matches the files of the given layers. */
function filesOf(names) {
  return `${shell}(${names.map((name) => (name.endsWith('/*') ? `${name.slice(0, -1)}[^/]+$` : `${name}/`)).join('|')})`;
}

/** One rule for each layer. It can only allow earlier ones, so no import runs up. */
const layerBorders = Object.entries(layers).map(([name, allowed], index) => {
  const earlier = Object.keys(layers).slice(0, index);
  const below = allowed.flatMap((one) => {
    const found = earlier.filter((other) => other === one || other.startsWith(`${one}/`));
    if (found.length === 0) throw new Error(`Expected ${name} to stand on earlier layers, but ${one} is none`);
    return found;
  });
  return border(
    `${name}-imports-lower-layers-only`,
    `${name} stands on: ${['platform', ...below].join(', ')}`,
    [filesOf([name])],
    [shell, filesOf([name, 'platform', ...below])],
  );
});

/**
 * The rule for a folder whose parts are listed from the bottom: each imports only itself and earlier ones, also for types.
 * A part is a folder or a file. A file that belongs to no part may import nothing, so a new part must be listed.
 */
function layered(name, root, parts) {
  const filesIn = (some) => `${root}(${some.join('|')})(/|$)`;
  const rule = `${name}-imports-lower-layers-only`;
  const order = `the order is ${parts.join(' < ')}`;
  return [
    ...parts.map((part, index) => border(rule, order, [filesIn([part])], [root, filesIn(parts.slice(0, index + 1))])),
    border(rule, `${order}; list a new folder there`, [root, filesIn(parts)], ['.']),
  ];
}

const engineLayers = ['upgrade', 'state', 'processing', 'routing', 'jobs', 'journal', 'bpmn', 'runs', 'fleet', 'commands', 'engine.ts'];

const serviceLayers = [
  'requests',
  'operations',
  'routing',
  'authorization',
  'context',
  'dispatch',
  'queries',
  'commands',
  'jobs',
  'workers',
  'enqueue',
  'runs',
  'schedules',
  'batch-operations',
  'erasure',
  'records',
  'admin',
  'proxied',
  'cluster-repairs.ts',
  'create-context.ts',
  'testing',
];

/** One package that only some folders may use. */
function only(packageName, folders) {
  return border(
    `${packageName}-only-where-allowed`,
    `${packageName} belongs to ${folders}`,
    ['^(proto|broker|clients|workers|packages/agent|packages/conformance)/', folders],
    [`(^|/)node_modules/${packageName}/`],
  );
}

export default {
  forbidden: [
    {
      name: 'no-cycles',
      comment: 'value imports in a circle; types may refer to each other, and lifecycle/ and elements/ call each other',
      severity: 'error',
      from: { pathNot: `${engine}bpmn/(lifecycle|elements)/` },
      to: { circular: true, viaOnly: { dependencyTypesNot: ['type-only'] } },
    },
    { name: 'resolvable', comment: 'an import that leads nowhere', severity: 'error', from: {}, to: { couldNotResolve: true } },

    border('proto-stands-alone', 'the contract imports nothing of ours', ['^proto/'], ['^(broker|clients|workers|test)/']),
    border('client-imports-proto-only', 'clients know the contract, not its servants', ['^clients/'], ['^(broker|workers|test)/']),
    border(
      'worker-imports-client-only',
      'workers go through the client',
      ['^workers/', '^workers/src/testing/'],
      ['^(broker|proto|test)/'],
    ),
    border(
      'test-kit-uses-the-broker-whole',
      'of ours, the test kit may use the contract, and the public API of the broker',
      ['^workers/src/testing/'],
      ['^(broker|test)/', '^broker/(src|dist)/(in-process|model)\\.'],
    ),
    border(
      'conformance-imports-worker-only',
      'the runner stands on the scripted gateway',
      ['^packages/conformance/'],
      ['^(broker|proto|clients|test)/'],
    ),
    border('agent-imports-worker-and-client-only', 'an agent is a job worker', ['^packages/agent/'], ['^(broker|proto|test)/']),
    border(
      'nobody-imports-the-agent',
      'those who use no agent do not install it',
      ['^(proto|packages/bpmn|broker|clients|workers|packages/conformance)/'],
      ['^packages/agent/'],
    ),
    {
      name: 'broker-loads-add-ons-on-demand',
      comment: 'the broker starts without these packages; a command loads the one that it needs',
      severity: 'error',
      from: { path: '^broker/' },
      to: { path: '^packages/(agent|codec|outbox|webhook|nestjs|mcp|http-tasks)/', dynamic: false },
    },
    border('broker-knows-no-worker', 'the broker does not know who works for it', ['^broker/'], ['^(workers|test)/']),
    border(
      'only-cli-speaks-through-the-client',
      'the commands of `millrace` are clients of the API; the broker itself is not',
      ['^broker/', '^broker/src/cli/'],
      ['^clients/'],
    ),

    border('core-imports-core-only', 'core thinks; it does not know who acts', [core], ['^(broker|proto|clients|workers|test)/', core]),
    {
      name: 'core-uses-no-node',
      comment: 'clock, disk, network and randomness come in as arguments',
      severity: 'error',
      from: { path: core },
      to: { dependencyTypes: ['core'] },
    },
    border(
      'core-packages-allow-list',
      'saxen reads XML in core/model, and @exodus/bytes reads byte order marks; core uses no other package',
      [core],
      ['node_modules/', 'node_modules/(saxen|@exodus/bytes)/'],
    ),
    only('saxen', `${core}model/`),

    border('protocol-is-the-floor', 'the vocabulary imports nothing', [`${core}protocol/`], [core, `${core}protocol/`]),
    border('feel-stands-on-protocol', '', [`${core}feel/`], [core, `${core}(feel|protocol)/`]),
    border(
      'dmn-stands-on-feel',
      'decision models are read as XML and refused like others',
      [`${core}dmn/`],
      [core, `${core}(dmn|feel|protocol|model/xml)/|${core}model/problem\\.ts`],
    ),
    border('model-stands-on-feel', 'models hold compiled expressions', [`${core}model/`], [core, `${core}(model|feel|protocol)/`]),
    border('raft-knows-only-bytes', '', [`${core}raft/`], [core, `${core}raft/`]),
    border('membership-knows-only-bytes', '', [`${core}membership/`], [core, `${core}membership/`]),
    border('engine-knows-no-consensus', '', [engine], [`${core}(raft|membership)/`]),
    border(
      'elements-never-import-elements',
      'what two elements share belongs to the lifecycle, or to throw-event.ts for those that throw',
      [`${elements}(?!index\\.ts|behavior\\.ts)([^/.]+)`],
      [elements, `${elements}(behavior\\.ts|throw-event\\.ts|$1[/.])`],
    ),
    ...layered('engine', engine, engineLayers),

    border('shell-knows-no-root', 'app/ and cli/ compose the shell; nothing imports back up', [shell], ['^broker/src/(app/|cli/|[^/]+$)']),
    border('app-knows-no-cli', 'a broker also runs inside other programs', ['^broker/src/app/'], ['^broker/src/cli/']),

    border('summaries-stand-on-core', 'they also run in a browser', [summaries], ['.', `${summaries}|${core}protocol/`]),
    border(
      'page-knows-no-root',
      'what it shares with the command is in summaries/',
      ['^packages/page/'],
      ['^broker/', `${core}|${shell}|${summaries}`],
    ),
    {
      name: 'page-imports-types-of-the-shell-only',
      comment: 'it knows the JSON that the API answers, and runs no code of the shell',
      severity: 'error',
      from: { path: '^packages/page/' },
      to: { path: shell, dependencyTypesNot: ['type-only'] },
    },

    ...layerBorders,
    border('shell-has-named-layers-only', 'name a new folder in `layers`', [shell, filesOf(Object.keys(layers))], ['.']),
    ...layered('service', `${shell}gateway/service/`, serviceLayers),
    border('service-uses-no-server', 'operations know no transport', [`${shell}gateway/service/`], ['^(node:)?(net|tls|https?|http2)$']),

    only('ai', '^packages/agent/'),
    only('@nestjs', '^packages/nestjs/'),
    only('rxjs', '^workers/'),
    only('@grpc', `^(proto|clients)/|^workers/src/testing/|^broker/src/gen/|${shell}api/`),
    only('rocksdb-native', `${shell}partition/store/`),
  ],
  options: {
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.base.json' },
    // The generated code of the contract is imported in its compiled form, and the borders hold for that.
    exclude: { path: '\\.(test|suite)\\.ts$|(^|/)(?<!^proto/)dist/' },
    doNotFollow: { path: 'node_modules/|^proto/dist/' },
    enhancedResolveOptions: { exportsFields: ['exports'], conditionNames: ['source', 'types', 'import', 'node', 'default'] },
    skipAnalysisNotInRules: true,
  },
};
