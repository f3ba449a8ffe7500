/**
 * Says which folder may import which, as docs/architecture.md shows it. Tests may import anything.
 * scripts/check-borders.mjs runs these rules.
 */

const core = '^broker/src/core/';
const shell = '^broker/src/shell/';
const elements = `${core}engine/elements/`;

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
 * One layer of the shell: of the other folders there, it may import only those in `below`. A new folder is therefore
 * forbidden until it is named.
 */
function layer(folder, below, except) {
  return border(
    `${folder}-imports-lower-layers-only`,
    `${folder} stands on: ${below.join(', ') || 'nothing'}`,
    [`${shell}${folder}/`, except],
    [`${shell}[^/]+/`, `${shell}(${[folder, ...below].join('|')})/`],
  );
}

/** One package that only some folders may use. */
function only(packageName, folders) {
  return border(
    `${packageName}-only-where-allowed`,
    `${packageName} belongs to ${folders}`,
    ['^(proto|broker|clients|workers|agent|conformance)/', folders],
    [`(^|/)node_modules/${packageName}/`],
  );
}

export default {
  forbidden: [
    {
      name: 'no-cycles',
      comment: 'value imports in a circle; types may refer to each other, and lifecycle/ and elements/ call each other',
      severity: 'error',
      from: { pathNot: `${core}engine/(lifecycle|elements)/` },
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
      ['^conformance/'],
      ['^(broker|proto|clients|test)/'],
    ),
    border('agent-imports-worker-and-client-only', 'an agent is a job worker', ['^agent/'], ['^(broker|proto|test)/']),
    border(
      'nobody-imports-the-agent',
      'those who use no agent do not install it',
      ['^(proto|bpmn|broker|clients|workers|conformance)/'],
      ['^agent/'],
    ),
    {
      name: 'broker-loads-add-ons-on-demand',
      comment: 'the broker starts without these packages; a command loads the one that it needs',
      severity: 'error',
      from: { path: '^broker/' },
      to: { path: '^(agent|mcp|http-tasks)/', dynamic: false },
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
      'saxen reads XML in core/model; core uses no other package',
      [core],
      ['node_modules/', 'node_modules/saxen/'],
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
    border('engine-knows-no-consensus', '', [`${core}engine/`], [`${core}(raft|membership)/`]),
    border(
      'elements-never-import-elements',
      'what two elements share belongs to the lifecycle, or to throw-event.ts for those that throw',
      [`${elements}(?!index\\.ts|behavior\\.ts)([^/.]+)`],
      [elements, `${elements}(behavior\\.ts|throw-event\\.ts|$1[/.])`],
    ),
    border(
      'events-never-import-commands',
      'appliers cannot refuse, so they see nothing that does',
      [`${core}engine/events/`],
      [`${core}engine/(commands|elements|lifecycle|processing)`],
    ),
    border(
      'state-is-below-everything',
      'projections do not know who reads them',
      [`${core}engine/state/`],
      [`${core}engine/(commands|elements|events|lifecycle|processing|engine)`],
    ),

    border('shell-knows-no-root', 'app/ and cli/ compose the shell; nothing imports back up', [shell], ['^broker/src/(app/|cli/|[^/]+$)']),
    border('app-knows-no-cli', 'a broker also runs inside other programs', ['^broker/src/app/'], ['^broker/src/cli/']),

    // The layers of the shell, from the bottom.
    layer('platform', []),
    layer('log', ['platform']),
    layer('store', ['platform']),
    layer('wire', ['platform']),
    layer('replica', ['platform', 'log', 'store']),
    layer('peers', ['platform'], `${shell}peers/requests\\.ts`),
    {
      name: 'request-table-imports-types-only',
      comment: 'the table names what the layers above it exchange, and runs none of their code',
      severity: 'error',
      from: { path: `${shell}peers/requests\\.ts` },
      to: { dependencyTypesNot: ['type-only'] },
    },
    layer('cluster', ['platform', 'log', 'store', 'replica', 'peers']),
    layer('read-model', ['platform', 'log', 'store', 'replica', 'peers', 'exporters']),
    layer('exporters', ['platform', 'log', 'store', 'replica', 'peers', 'cluster', 'read-model']),
    layer('archive', ['platform', 'log', 'store', 'replica', 'peers', 'cluster', 'read-model', 'exporters']),
    layer('restore', ['platform', 'log', 'store', 'replica', 'peers', 'cluster', 'read-model', 'exporters', 'archive']),
    layer('standby', ['platform', 'replica', 'cluster', 'read-model', 'archive', 'restore']),
    // The context holds what every transport needs, also of a fleet.
    layer(
      'service',
      ['platform', 'replica', 'peers', 'cluster', 'read-model', 'exporters', 'archive'],
      `${shell}service/gateway-context\\.ts`,
    ),
    border(
      'context-imports-lower-layers-and-fleet-only',
      'it names the types of the fleet and the link',
      [`${shell}service/gateway-context\\.ts`],
      [`${shell}[^/]+/`, `${shell}(service|platform|replica|peers|cluster|read-model|exporters|archive|fleet|link)/`],
    ),
    layer('fleet', ['platform', 'service']),
    layer('link', ['platform', 'cluster', 'restore', 'service', 'fleet']),
    layer('proxy', ['platform', 'replica', 'read-model', 'service', 'fleet'], `${shell}proxy/.*/testing/`),
    layer('access', ['platform', 'wire', 'peers', 'service']),
    border('api-knows-no-disk', 'partitions are used through their interface', [`${shell}api/`], [`${shell}(log|store)/`]),
    border('service-uses-no-server', 'operations know no transport', [`${shell}service/`], ['^(node:)?(net|tls|https?|http2)$']),
    border(
      'management-knows-no-other-api',
      'what HTTP servers share is in api/http',
      [`${shell}api/management/`],
      [`${shell}api/(rest|grpc|zeebe|v1)/`],
    ),

    only('ai', '^agent/'),
    only('rxjs', '^workers/'),
    only('@grpc', `^(proto|clients)/|^workers/src/testing/|^broker/src/gen/|${shell}(api|wire)/`),
    only('rocksdb-native', `${shell}store/`),
    only('libsql', `${shell}read-model/`),
  ],
  options: {
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.base.json' },
    exclude: { path: '\\.(test|suite)\\.ts$|(^|/)dist/' },
    doNotFollow: { path: 'node_modules/' },
    enhancedResolveOptions: { exportsFields: ['exports'], conditionNames: ['source', 'types', 'import', 'node', 'default'] },
    skipAnalysisNotInRules: true,
  },
};
