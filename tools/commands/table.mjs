/** What the npm scripts run for each argument, and their help. CONTRIBUTING.md has the overview. */
import { gates } from '../check/gates.mjs';
import { simulatorOptions } from '../tests/node-options.mjs';

/**
 * @typedef {object} Row
 * @property {string} about the help text
 * @property {string} [usage] the arguments that the program takes; without it, arguments are refused
 * @property {string[]} node the arguments of Node, which the user's arguments follow
 * @property {string[][]} [before] the arguments of Node for programs that must succeed first
 * @property {boolean} [needsBuild] whether to build the clone first. The programs in tools/ do that themselves, as far as they need it
 * @property {Record<string, string>} [env]
 */

const tool = (path, ...args) => ({ node: [`tools/${path}`, ...args] });
const program = (path, ...nodeOptions) => ({ node: ['--enable-source-maps', ...nodeOptions, `test/${path}`], needsBuild: true });
const tier = (name) => ({ ...tool('tests/main.mjs', `--project=${name}*`), usage: '[PATH ...]' });

/** @type {Record<string, Row>} */
const tests = {
  unit: { ...tier('unit'), about: 'Unit tests of the engine and the SDK, and a few whole stories on a real broker.' },
  repository: { ...tier('repository'), about: "The repository's rules, the manual's examples, the tools and the generator of clients." },
  integration: { ...tier('integration'), about: "The broker's shell and command line, and each *.integration.test.ts." },
  seeds: { ...tier('seeds'), about: 'The simulators with fixed seeds and planted bugs, and other searches of many cases.' },
  long: { ...tier('long'), about: 'Short fault runs, installations, and each *.long.test.ts.' },
  clients: {
    ...tool('clients/main.mjs', 'test'),
    usage: '[LANGUAGE ...] [--full] [--strict]',
    about: 'The SDKs for Go, Java, Python and Rust, each with the tools of its language. See clients/README.md.',
  },
  steps: {
    node: ['test/conformance/languages/steps/main.ts'],
    needsBuild: true,
    usage: '[LANGUAGE ...] [--seeds N]',
    about: "The SDKs' step machines on a real broker. See docs/conformance.md.",
  },
  page: {
    ...tool('tests/page.mjs'),
    usage: '[PATH ...]',
    about: 'The web page in Chromium, with accessibility checks by axe. It needs a browser on the PATH.',
  },
  recipes: {
    ...tool('tests/recipes.mjs'),
    usage: '[PATH ...]',
    about: `Installs the examples for frameworks and tracing outside the clone, and runs them against a broker.
      After a change of their versions, renew test/features/recipes/project.`,
  },
  releases: {
    node: ['test/releases/programs.ts'],
    needsBuild: true,
    usage: '[LANGUAGE ...]',
    about: 'The templates and examples of the last release against this build. See test/releases/README.md.',
  },
  faults: {
    ...program('faults/main.ts'),
    usage: '[--row N ...] [--rounds N] [--from COMMIT]',
    about: 'Kills, stops, cuts off and damages brokers of real clusters under load, and says what was lost. See test/faults/README.md.',
  },
  backlog: {
    ...program('faults/backlog/main.ts'),
    usage: '[--scale 0.1] [--memory-mib 512] [--only-repairs]',
    about: `Gives one broker 1,000,000 jobs with ids, 20,000 of 100 kB, 50,000 messages of 20 kB and 100,000 failed jobs, each times
      the scale. Then it kills the broker, repairs in bulk, and works all off. It fails on a wrong value or above the memory limit.
      --only-repairs only compares a bulk cancellation and a bulk retry with enqueueing.`,
  },
  soak: {
    ...program('faults/soak/worker.ts'),
    usage: '[--minutes 20] [--rate 30]',
    about: 'Runs workers and a broker with restarts, and says whether memory grows.',
  },
  deletions: {
    ...tool('tests/main.mjs', 'test/simulation/deletions'),
    env: { SEEDS: process.env.SEEDS || '1000' },
    usage: '[PATH ...]',
    about: 'Mixes random work with sweeps, erasures and restores on a real broker for 1,000 seeds. SEEDS and FROM choose others.',
  },
  scenario: {
    ...program('scenarios/main.ts', '--conditions=source'),
    usage: 'FILE ...',
    about: 'Runs scenarios, and shows what happened. REWRITE=1 writes the expected results anew. See test/scenarios/README.md.',
  },
  nightly: {
    ...tool('tests/nightly.mjs'),
    usage: '[PART ...] [--minutes N]',
    about: "What CI leaves out: searches of new seeds, all fault rows and the languages' full suites. An unknown part lists the parts.",
  },
  affected: {
    node: ['test/repository/changes/main.ts'],
    usage: '[COMMIT]',
    about: 'Prints which gates and test files `.ci/run changed` would leave out or run.',
  },
};

/** @type {Record<string, Row>} */
const checks = {
  clients: {
    ...tool('clients/main.mjs', 'lint'),
    usage: '[LANGUAGE ...] [--full] [--strict]',
    about: 'The linters, type checks and format checks of the SDKs for Go, Java, Python and Rust.',
  },
  'accept-api': { ...tool('check/api.mjs', '--accept'), about: 'Accepts changes of the public API. See tools/api/README.md.' },
  'accept-contract': { ...tool('check/contract.mjs', '--accept'), about: 'Accepts an addition to the contract.' },
};

/** @type {Record<string, Row>} */
const generators = {
  clients: {
    ...tool('clients/main.mjs', 'generate'),
    usage: '[LANGUAGE ...] [--calls-only]',
    about: `Writes the clients' code after a change of the contract. --calls-only needs only Node, and is enough for the
      TypeScript client, whose typed calls the build does not generate. See clients/README.md.`,
  },
  'reference-pages': {
    ...tool('tests/main.mjs', 'test/repository/reference-pages.test.ts', '-u'),
    about: "Writes the manual's lists of metrics and REST operations.",
  },
  compatibility: { ...tool('docs/compatibility.mjs'), about: 'Writes docs/compatibility.md from the tables of the broker.' },
  pictures: { ...tool('docs/pictures.mjs'), usage: '[--check]', about: 'Draws the pictures of the BPMN guide.' },
  'conformance-table': {
    ...tool('docs/conformance-table.mjs'),
    usage: 'FOLDER CLIENT ...',
    about: 'Writes a table of the results of `millrace-conformance run --json`.',
  },
  alerts: {
    ...program('features/deploy/record-alerts.ts'),
    about: `Records the metrics of three real brokers during eight faults. Run it when an alert rule reads a new metric.
      The check "deployment" tests with promtool that exactly the expected alerts fire.`,
  },
};

const repository = process.env.MILLRACE_REPOSITORY || 'https://git.example/millrace';

/** @type {Record<string, Row>} */
const trials = {
  agent: {
    ...program('features/agent/try.ts'),
    usage: 'model URL [NAME] | diagrams FOLDER | http FOLDER',
    about: 'Runs the agent example with a real model, or diagrams written for Camunda. See test/features/agent/README.md.',
  },
  archive: {
    ...program('features/archive/try.ts'),
    about: 'Uses a real S3 server as the archive of a broker, also while it stands still. It needs `weed` of SeaweedFS on the PATH.',
  },
  exporters: {
    ...program('features/exporters/try.ts'),
    usage: '[NAME ...]',
    about: 'Exports to PostgreSQL, Kafka, OpenSearch and files while the broker is killed, and checks that each record arrived once.',
  },
  init: {
    ...tool('release/try-init.mjs'),
    usage: '[LANGUAGE ...] [--from clone|packed|git|registry]',
    about: "Runs `millrace init`, and the new project's own installation and tests.",
  },
  languages: { ...program('conformance/languages/try.ts'), about: 'Runs one process whose five steps are served in five languages.' },
  outbox: {
    ...program('features/outbox/libraries/try.ts'),
    about: 'Uses the outbox through ORMs and drivers, directly and behind PgBouncer. It needs PostgreSQL, and `pgbouncer` on the PATH.',
  },
  packages: { ...tool('release/try-packages.mjs'), about: 'Loads the packed packages with Jest, webpack, esbuild, tsx and TypeScript.' },
  proxy: {
    ...program('conformance/through-proxy/try.ts'),
    usage: '[LANGUAGE ...] [--mode MODE] [--scenario NAME]',
    about: 'Runs the conformance scenarios of the SDKs through a proxy with two clusters. See test/conformance/README.md.',
  },
  'python-servers': {
    ...tool('clients/main.mjs', 'servers'),
    usage: '[--strict]',
    about: 'Uses the Python clients under gunicorn, with sync, thread and gevent workers, and under uWSGI.',
  },
  release: {
    ...tool('release/try-init.mjs', '--from', 'registry'),
    before: [['tools/release/main.mjs', 'build', '--repository', repository]],
    usage: '[LANGUAGE ...]',
    about: 'Builds a release, installs each SDK by name into a new project, and runs its tests.',
  },
  'rest-clients': {
    ...program('conformance/rest/try.ts'),
    usage: '[python|java|c8ctl ...]',
    about: 'Runs REST clients of others against a broker.',
  },
  ruby: {
    ...program('features/contract/try-ruby.ts'),
    about: 'Generates Ruby stubs from the contract, and tests the Ruby worker and its steps. It needs the gems `grpc` and `grpc-tools`.',
  },
};

/** @type {Record<string, Row>} */
const releasing = {
  'set-version': { ...tool('release/set-version.mjs'), usage: '[VERSION]', about: 'Gives the packages of all languages one version.' },
  build: {
    ...tool('release/main.mjs', 'build'),
    usage: '[--only PART] [--repository URL]',
    about: 'Builds all packages and the site into dist/release. See docs/internals/publishing.md.',
  },
  serve: { ...tool('release/serve.mjs'), about: 'Offers dist/release to the package managers of this machine.' },
  publish: {
    ...tool('release/main.mjs', 'publish'),
    usage: '[--dry-run] [--repository URL]',
    about: 'Publishes the npm packages with provenance. It needs GitHub Actions or GitLab CI.',
  },
  add: {
    ...program('releases/add.ts'),
    usage: 'COMMIT [--built FOLDER]',
    about: `Records a commit as the last release, for the tests of upgrades. See test/releases/README.md.
      Add it to the table of releases in docs/reference/upgrades.md, too.`,
  },
};

/**
 * By npm script: the rows that its first argument can name, and the row for all other arguments.
 * @type {Record<string, { named: Record<string, Row>, otherwise?: Row }>}
 */
export const commands = {
  test: {
    named: tests,
    otherwise: { ...tool('tests/main.mjs'), usage: '[PATH ...]', about: 'The unit tier, or the tests of all tiers below the paths.' },
  },
  check: {
    named: checks,
    otherwise: {
      ...tool('check/main.mjs'),
      usage: '[NAME ...] [--skip NAME]',
      about: `All of these checks, or those whose name contains NAME:\n${Object.keys(gates).join('\n- ').replace(/^/, '- ')}`,
    },
  },
  generate: { named: generators },
  simulate: {
    named: {},
    otherwise: {
      ...program('simulation/main.ts', ...simulatorOptions),
      usage: '[--core NAME] [--seeds N] [--from SEED] [--keep-going]',
      about: 'Runs a simulator with random faults, and prints the seed of a violated guarantee. See test/simulation/README.md.',
    },
  },
  try: { named: trials },
  docs: {
    named: {
      serve: {
        ...tool('site/node_modules/vite/bin/vite.js', 'preview', '--outDir', 'dist/docs', '--host', '127.0.0.1'),
        usage: '[--port N]',
        about: 'Serves the built site.',
      },
    },
    otherwise: { ...tool('docs/main.mjs'), about: 'Builds the site into dist/docs, and fails on a dead link.' },
  },
  release: { named: releasing },
};
