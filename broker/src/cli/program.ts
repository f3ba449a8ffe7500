/**
 * Defines the commands of `millrace`. Each loads its own modules when it runs, so that the program
 * starts fast.
 */

import { Command, CommanderError, Option } from 'commander';
import { configOptions, environmentName } from '../app/config/config.ts';
import { readKeep } from '../shell/downstream/read-model/keep.ts';
import { brokerVersion } from '../shell/platform/version.ts';
import { addMcp, addWorker } from './add-on-commands.ts';
import { addBackupCommands } from './backup/backup-commands.ts';
import { guardFlags } from './bulk-options.ts';
import type { ClientCommand } from './client-command.ts';
import { EXIT, UsageError } from './exit.ts';
import { groupHelp } from './help-groups.ts';
import { pathArgument } from './path-argument.ts';
import { addProjectCommands } from './project/project-commands.ts';
import type { RestoreOptions } from './restore-command.ts';
import type { CommandOptions, RpcCommand } from './rpc-command.ts';
import type { LostOptions } from './standby/lost-command.ts';
import type { PromoteOptions } from './standby/standby-commands.ts';
import { printableLines } from './terminal.ts';

type Options = Readonly<Record<string, string | string[] | boolean | undefined>>;

/** Runs one command line, given without the program's name. Resolves with the exit code. */
export async function run(argv: readonly string[]): Promise<number> {
  const outcome = { code: EXIT.success as number };
  const program = await defineProgram(argv, outcome);
  for (const command of [program, ...program.commands, ...program.commands.flatMap(({ commands }) => commands)]) command.exitOverride();
  try {
    await program.parseAsync(argv[0] === 'help' && argv.length > 1 ? [...argv.slice(1), '--help'] : [...argv], { from: 'user' });
    return outcome.code;
  } catch (error) {
    return exitCodeOf(error);
  }
}

/** Defines the commands that this command line can need; all of them for an empty one. A command leaves its exit code in `outcome`. */
export async function defineProgram(argv: readonly string[], outcome: { code: number }): Promise<Command> {
  const program = new Command('millrace')
    .description('Millrace: a BPMN broker that speaks the Zeebe protocol, and its command-line tools')
    .version(brokerVersion)
    .showSuggestionAfterError()
    .configureHelp({ showGlobalOptions: true });
  addServer(program.command('broker').description('run a broker until SIGTERM or SIGINT'), 'broker', outcome);
  const summary = 'run a gateway for the brokers of a cluster, without data of its own';
  addServer(program.command('gateway').description(summary), 'gateway', outcome);
  addServer(program.command('proxy').description('run one address for several clusters, without data of its own'), 'proxy', outcome);
  addProjectCommands(program, outcome);
  addLog(program, outcome);
  addBackupCommands(program, outcome);
  addRecover(program, outcome);
  addRestore(program, outcome);
  addTypes(program, outcome);
  addConvert(program, outcome);
  addCreateAccess(program);
  addHashPassword(program);
  addBench(program);
  addClients(program, outcome, await loadClientCommands(argv));
  groupHelp(program);
  return program;
}

/** The commands that call a gateway. */
interface ClientCommands {
  readonly rpcCommands: readonly RpcCommand[];
  readonly queryCommands: readonly ClientCommand[];
  readonly adminCommands: readonly ClientCommand[];
  readonly clustersCommands: readonly ClientCommand[];
}

/**
 * Loads the commands that call a gateway. Other commands skip this, because it loads the client.
 */
async function loadClientCommands(argv: readonly string[]): Promise<ClientCommands> {
  if (
    ['broker', 'gateway', 'proxy', 'log', 'backup', 'recover', 'types', 'convert', 'create-access', 'hash-password', 'bench'].includes(
      argv[0] ?? '',
    )
  )
    return { rpcCommands: [], queryCommands: [], adminCommands: [], clustersCommands: [] };
  const [{ rpcCommands }, { queryCommands }, { adminCommands }, { clustersCommands }] = await Promise.all([
    import('./rpc-commands.ts'),
    import('./queries/query-commands.ts'),
    import('./admin-commands.ts'),
    import('./clusters/clusters-commands.ts'),
  ]);
  return { rpcCommands, queryCommands, adminCommands, clustersCommands };
}

function exitCodeOf(error: unknown): number {
  if (error instanceof CommanderError) return error.exitCode === 0 ? EXIT.success : EXIT.usage;
  process.stderr.write(`${printableLines((error instanceof Error ? error.message : String(error)).trim())}\n`);
  return error instanceof UsageError || isRefusedByClient(error) ? EXIT.usage : EXIT.failure;
}

/** Whether the client refused a value, such as a key or a duration, before it sent anything. */
function isRefusedByClient(error: unknown): boolean {
  const { code, details } = error as { readonly code?: unknown; readonly details?: { readonly notWritten?: boolean } };
  return code === 'INVALID_ARGUMENT' && details?.notWritten === true;
}

/** Options of `millrace broker` that mean nothing to a gateway: it has no data and no partitions. */
const BROKER_ONLY: ReadonlySet<string> = new Set([
  'data-dir',
  'processes',
  'node-id',
  'exporter',
  'read-model',
  'keep',
  'keep-free-percent',
  'archive',
  'archive-base-interval',
  'archive-keep-log',
  'archive-keep-bases',
  'archive-backlog',
  'clock',
  'reset-log-time',
]);

/** Options that only `millrace proxy` has, and those that it shares with a broker. */
const PROXY_ONLY = /^(clusters|site|silence-timeout-ms)$/;
const OF_PROXY =
  /^(host|(management-|rest-)?port|port-offset|transport|(tls|fleet)-.+|management-tls|access|allowed-hosts|multi-tenancy|time-zone|trace-url|log-level)$/;

function addServer(server: Command, kind: 'broker' | 'gateway' | 'proxy', outcome: { code: number }): void {
  server.option('--config <file>', 'YAML file; its keys are these options without the leading dashes', process.env['MILLRACE_CONFIG']);
  for (const { flag, argument, description, defaultValue, defaultText = defaultValue, repeatable } of Object.values(configOptions)) {
    if (
      kind === 'proxy'
        ? !PROXY_ONLY.test(flag) && !OF_PROXY.test(flag)
        : PROXY_ONLY.test(flag) || (kind === 'gateway' && BROKER_ONLY.has(flag))
    )
      continue;
    // An empty list is not shown as a default.
    const shown = typeof defaultText === 'object' ? '' : ` (default: ${defaultText})`;
    const option = new Option(`--${flag} <${argument.toLowerCase()}>`, `${description}${shown} [${environmentName(flag)}]`);
    if (repeatable === true) option.argParser((value: string, before: string[] | undefined) => [...(before ?? []), value]);
    // `--keep 30d --keep 10GB` combines an age and a size. Otherwise the later value wins, as for every flag.
    if (flag === 'keep')
      option.argParser((value: string, before?: string) => (readKeep(`${before},${value}`) ? `${before},${value}` : value));
    server.addOption(option);
  }
  server.action(async ({ config, ...flags }: Record<string, string | string[] | undefined>) => {
    const { runServer } = await import('./broker-command.ts');
    outcome.code = await runServer(kind, flags, typeof config === 'string' ? config : undefined);
  });
}

function addLog(program: Command, outcome: { code: number }): void {
  const log = program.command('log').description('read a data folder, best while no broker runs');
  log
    .command('print <dir>')
    .description('print the records of a data folder')
    .option('--partition <n>', 'only this partition')
    .option('--from <position>', 'first position')
    .option('--to <position>', 'last position')
    .option('--instance <key>', 'only records of this process instance')
    .option('--value-type <name>', 'only this value type')
    .option('--json', 'print one JSON object a line, as exporters write it')
    .action(async (dir: string, options: Options) => {
      const [{ printLog }, { wholeNumber }] = await Promise.all([import('./log-command.ts'), import('./arguments.ts')]);
      const number = (name: string): number | undefined => wholeNumber(textOf(options, name), `--${name}`);
      const instance = textOf(options, 'instance');
      if (instance !== undefined && !/^\d+$/.test(instance)) throw new UsageError(`--instance '${instance}' is not a key: use digits only`);
      const selection = {
        partition: number('partition'),
        from: number('from'),
        to: number('to'),
        instance: instance === undefined ? undefined : BigInt(instance),
        valueType: textOf(options, 'valueType'),
      };
      outcome.code = (await printLog(dir, selection, options['json'] === true)) ? EXIT.success : EXIT.failure;
    });
  log
    .command('lost <dir>')
    .description('print what a forced promotion has lost, from a data folder of the former site')
    .requiredOption('--archive <url>', 'the archive of the promoted cluster')
    .option('--all', 'print every lost event, also those of elements, variables and subscriptions')
    .option('--json', 'print one JSON object a line, with variables')
    .action(async (dir: string, options: LostOptions) => {
      const { printLost } = await import('./standby/lost-command.ts');
      outcome.code = (await printLost(dir, options)) ? EXIT.success : EXIT.failure;
    });
  log
    .command('verify <dir>')
    .description('read and check the log, the state and the history of a data folder')
    .option('--partition <n>', 'only this partition')
    .option('--json', 'print one JSON object a partition')
    .action(async (dir: string, options: Options) => {
      const [{ printVerification }, { wholeNumber }] = await Promise.all([import('./log-command.ts'), import('./arguments.ts')]);
      const partition = wholeNumber(textOf(options, 'partition'), '--partition');
      outcome.code = (await printVerification(dir, partition, options['json'] === true)) ? EXIT.success : EXIT.failure;
    });
}

function addRecover(program: Command, outcome: { code: number }): void {
  program
    .command('recover <dir>')
    .description('recover the partitions of a data folder after a permanent loss of quorum')
    .requiredOption('--lost <brokers...>', 'node ids of the brokers that never come back with their data')
    .option('--partition <n>', 'only this partition')
    .option('--dry-run', 'print what would happen')
    .addHelpText(
      'after',
      `
It is for partitions that have lost more than half of their replicas. What was answered in the last moments
may be missing afterwards. A lost broker must never start again with its old data.`,
    )
    .action(async (dir: string, options: Options) => {
      const [{ recover }, { nodeIdList, wholeNumber }] = await Promise.all([import('./recover-command.ts'), import('./arguments.ts')]);
      const lost = nodeIdList(commandOptions(options).list('lost'), '--lost');
      const partition = wholeNumber(textOf(options, 'partition'), '--partition');
      outcome.code = (await recover(dir, { lost, partition, dryRun: options['dryRun'] === true })) ? EXIT.success : EXIT.failure;
    });
}

function addRestore(program: Command, outcome: { code: number }): void {
  const restore = program
    .command('restore')
    .description('write a data folder from an archive, to a point in time; or make the copy of a data folder safe to start')
    .option(
      '--archive <url...>',
      'a folder or s3://bucket/prefix; or copies of the data folders of one cluster',
      (url, before?: string[]) => [...(before ?? []), pathArgument(url)],
    )
    .option('--data-dir <dir>', 'an empty folder for the restored data; without --archive, the copy of a data folder', pathArgument)
    .option('--to <time>', "such as 2026-03-01T14:30:00Z, or 'latest'; default: the end of the archive, which must be complete")
    .option('--timeline <id>', "see 'millrace backup list'; default: the one that has the time, or else the cluster's")
    .option('--ignore-clone', 'take the archive as it is, although a copy of a broker may have written to it')
    .option('--dry-run', 'print where the partitions are cut, and write nothing')
    .option('--verify', 'restore into a temporary folder, check the whole archive, and write nothing else')
    .option('--json', 'print the result as JSON')
    .option('--follow', "run as a standby until 'millrace admin promote', and then as broker 0; it takes the options of 'millrace broker'");
  const broker = new Command();
  addServer(broker, 'broker', outcome);
  const ofBroker = broker.options.filter(({ long }) => !restore.options.some((own) => own.long === long));
  for (const option of ofBroker) restore.addOption(option.hideHelp());
  restore.action(async (options: RestoreOptions & { readonly follow?: boolean }) => {
    if (options.follow === true) {
      outcome.code = await (await import('./standby/follow-command.ts')).runFollow(options);
      return;
    }
    const stray = ofBroker.find((option) => restore.getOptionValueSource(option.attributeName()) === 'cli');
    if (stray !== undefined) throw new UsageError(`${stray.long} is an option of a standby: add --follow, or leave it out`);
    const { runRestore } = await import('./restore-command.ts');
    outcome.code = (await runRestore(options)) ? EXIT.success : EXIT.failure;
  });
}

function addTypes(program: Command, outcome: { code: number }): void {
  program
    .command('types')
    .description('write the job types, headers, input names and messages of BPMN files as types of a language')
    .argument('<files...>', 'BPMN files')
    .option('--out <file>', 'file to write; default standard output', pathArgument)
    .option('--lang <language>', 'typescript, python, go, java or rust; default typescript')
    .action(async (files: string[], options: Options) => {
      const { writeTypes } = await import('./types-command.ts');
      outcome.code = writeTypes(files, textOf(options, 'out'), textOf(options, 'lang')) ? EXIT.success : EXIT.failure;
    });
}

function addConvert(program: Command, outcome: { code: number }): void {
  program
    .command('convert')
    .description('convert a model of Camunda 7, Flowable or Activiti for this broker, and list what is left to decide')
    .argument('<file>', 'BPMN file')
    .option('--out <file>', 'file to write; default standard output', pathArgument)
    .action(async (file: string, options: Options) => {
      const { convertFile } = await import('./convert-command.ts');
      outcome.code = convertFile(file, textOf(options, 'out')) ? EXIT.success : EXIT.failure;
    });
}

function addCreateAccess(program: Command): void {
  program
    .command('create-access')
    .description('write a file for --access with random passwords, and a TLS certificate, unless the folder has them')
    .argument(
      '<folder>',
      'a new folder; it gets access.yaml, the passwords of admin, worker, metrics and fleet, tls.pem, tls.key and ca.pem',
    )
    .option('--host <names...>', 'the names and addresses by which clients call the servers, besides localhost')
    .action(async (folder: string, { host = [] }: { readonly host?: readonly string[] }) => {
      const { ensureAccessFolder } = await import('../shell/api/access/first-access.ts');
      const { ensureCertificate } = await import('../shell/api/access/first-certificate.ts');
      const file = await ensureAccessFolder(folder);
      await ensureCertificate(folder, host);
      process.stdout.write(`${file}\n`);
    });
}

function addHashPassword(program: Command): void {
  program
    .command('hash-password')
    .description('read a password on standard input, and print its hash for the file of --access')
    .action(async () => {
      const [{ standardInput }, { hashPassword }] = await Promise.all([
        import('./arguments.ts'),
        import('../shell/api/access/password.ts'),
      ]);
      const password = (await standardInput()).replace(/\r?\n$/, '');
      if (password === '') throw new UsageError('missing: a password on standard input');
      process.stdout.write(`${await hashPassword(password)}\n`);
    });
}

function addBench(program: Command): void {
  program
    .command('bench')
    .description('measure this machine')
    .command('capacity')
    .description('measure what a process instance costs on this machine, and say how many brokers a cluster needs')
    .option('--target <n>', 'process instances per second that the cluster shall complete')
    .option('--tasks <n>', 'tasks of an instance; default 1')
    .option('--variables <bytes>', 'size of the variables of an instance; default 500')
    .option('--results <bytes>', 'size of the variables that each job returns; default that of --variables')
    .option('--calls <n>', 'processes that an instance calls; default none')
    .option('--messages <n>', 'messages that an instance waits for; default none')
    .option('--elements <n>', 'further elements that an instance passes: gateways, scripts, events; default none')
    .option('--cores <n>', 'processors of each broker; default those of this machine')
    .option('--seconds <n>', 'duration of each of the two measurements; default 15')
    .option('--dir <path>', 'folder on the disk that is measured; default the folder for temporary files', pathArgument)
    .option('--json', 'print one line of JSON')
    .addHelpText(
      'after',
      `
It starts a broker with its default settings, then a cluster of three, and keeps them busy. Then
  instances per second = 0.6 * brokers * cores / (leader + (replication factor - 1) * follower)
where leader and follower are the processor time of an instance there, and cores are at most those that a
broker can use. Run it while the machine does nothing else.`,
    )
    .action(async (options: Options) => {
      const [{ printCapacity }, { positiveNumber }] = await Promise.all([
        import('./capacity/capacity-command.ts'),
        import('./arguments.ts'),
      ]);
      const number = (name: string): number | undefined => positiveNumber(textOf(options, name), `--${name}`);
      const count = (name: string): number | undefined => (textOf(options, name) === '0' ? 0 : number(name));
      await printCapacity({
        target: number('target'),
        tasks: number('tasks'),
        variableBytes: number('variables'),
        resultBytes: count('results'),
        calls: count('calls'),
        messages: count('messages'),
        elements: count('elements'),
        cores: number('cores'),
        seconds: number('seconds'),
        folder: textOf(options, 'dir'),
        json: options['json'] === true,
      });
    });
}

function addClients(program: Command, outcome: { code: number }, commands: ClientCommands): void {
  const { rpcCommands, queryCommands, adminCommands, clustersCommands } = commands;
  const connected = (name: string, description: string, parent = program): Command =>
    parent
      .command(name, { isDefault: name === 'list' })
      .description(description)
      .option('--address <list>', 'gateways, host:port separated by commas (default: MILLRACE_ADDRESS, else 127.0.0.1:26500)')
      .option('--json', 'print one line of JSON');
  connected('status', 'show brokers, partitions, roles, positions and health')
    .option('--hash', 'compare the state of all replicas, which reads all of it')
    .addOption(new Option('--standby <address>', 'show the standby with this management port, and its lag').conflicts(['hash', 'address']))
    .action(async (options: Options) => {
      const standby = textOf(options, 'standby');
      if (standby !== undefined) {
        const { printStandby } = await import('./standby/standby-commands.ts');
        outcome.code = (await printStandby(standby, options['json'] === true)) ? EXIT.success : EXIT.failure;
        return;
      }
      const [{ withClient }, { printStatus }] = await Promise.all([import('./with-client.ts'), import('./status-command.ts')]);
      const healthy = await withClient(textOf(options, 'address'), (client) =>
        printStatus(client, { json: options['json'] === true, comparesReplicas: options['hash'] === true }),
      );
      outcome.code = healthy ? EXIT.success : EXIT.failure;
    });
  addWorker(connected('worker', 'run a shell command per job, or with --http serve the HTTP tasks of models'));
  addMcp(program);
  for (const command of queryCommands) addClientCommand(connected(command.name, command.description), command, outcome);
  const admin = program.command('admin').description('change partitions, their replicas and exporters, while the brokers run');
  for (const command of adminCommands) addClientCommand(connected(command.name, command.description, admin), command, outcome);
  addExporter(admin);
  addPromote(admin);
  const clusters = program.command('clusters').description('show the clusters behind a proxy; add, weight, drain or remove one');
  for (const command of clustersCommands) addClientCommand(connected(command.name, command.description, clusters), command, outcome);
  // Commander would pass a mistyped subcommand as an argument to the default one, `list`.
  clusters.hook('preSubcommand', ({ args: [word] }, command) => {
    if (word !== undefined && !word.startsWith('-') && word !== command.name())
      clusters.error(`error: unknown command '${word}': see 'millrace clusters --help'`);
  });
  for (const command of rpcCommands) addRpc(connected(command.name, command.description), command);
}

function addExporter(admin: Command): void {
  admin
    .command('exporter')
    .description('show the exporters of a broker; pause, resume or drop one on all brokers')
    .argument('[name]', 'name of an exporter')
    .argument('[action]', 'pause, resume, drop, or skip the record at which it keeps failing')
    .option('--management <address>', 'management port of a broker', '127.0.0.1:9600')
    .option('--json', 'print one line of JSON')
    .action(async (name: string | undefined, action: string | undefined, options: Options) => {
      const { runExporterCommand } = await import('./exporter-command.ts');
      await runExporterCommand({ management: textOf(options, 'management') ?? '', name, action, json: options['json'] === true });
    });
}

function addPromote(admin: Command): void {
  admin
    .command('promote')
    .description('make a standby the cluster; without --force, the cluster hands over and nothing is lost')
    .option('--standby <address>', "management port of 'millrace restore --follow'", '127.0.0.1:9600')
    .option('--force', 'do not wait for the cluster, and lose what it has not archived')
    .option('--as-is', 'with --force, if the archive is lost too: take what the standby has')
    .option('--ignore-moves', 'with --as-is, in a fleet: accept that instances that have just moved run twice or not at all')
    .option('--ignore-clone', 'promote although a copy of a broker may have written to the archive')
    .option('--yes', 'do not ask before a forced promotion')
    .addOption(new Option('--cancel <archive>', 'call off a planned promotion whose standby is gone').conflicts(['force', 'asIs', 'json']))
    .option('--json', 'print one line of JSON')
    .action(async (options: PromoteOptions) => (await import('./standby/standby-commands.ts')).runPromote(options));
}

function addClientCommand(commander: Command, command: ClientCommand, outcome: { code: number }): void {
  addSyntax(commander, command);
  if (command.isBulk === true) guardFlags(commander);
  commander.action(async () => {
    const { withClient } = await import('./with-client.ts');
    const options: Options = commander.opts();
    const isGood = await withClient(textOf(options, 'address'), (client) =>
      command.run({ client, positional: commander.args, options: commandOptions(options), json: options['json'] === true }),
    );
    outcome.code = isGood ? EXIT.success : EXIT.failure;
  });
}

function addSyntax(commander: Command, command: Pick<RpcCommand, 'arguments' | 'options'>): void {
  if (command.arguments !== undefined) commander.arguments(command.arguments);
  for (const [flags, meaning] of command.options ?? []) commander.option(flags, meaning);
}

function addRpc(commander: Command, command: RpcCommand): void {
  if (command.alias !== undefined) commander.alias(command.alias);
  addSyntax(commander, command);
  commander.action(async () => {
    const { runRpc } = await import('./with-client.ts');
    const options: Options = commander.opts();
    await runRpc(command, commander.args, commandOptions(options), textOf(options, 'address'), options['json'] === true);
  });
}

function commandOptions(options: Options): CommandOptions {
  return {
    text: (name) => textOf(options, name),
    list: (name) => {
      const value = options[name];
      return Array.isArray(value) ? value : [];
    },
    isSet: (name) => options[name] === true,
  };
}

function textOf(options: Options, name: string): string | undefined {
  const value = options[name];
  return typeof value === 'string' ? value : undefined;
}
