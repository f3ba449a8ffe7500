/** Defines `millrace init` and `millrace dev`. Each loads its own modules when it runs. */
import { type Command, Option } from 'commander';
import { configOptions } from '../../app/config/config.ts';
import { pathArgument } from '../path-argument.ts';
import { type Language, languages } from './languages.ts';

/** Adds both commands to the program. They leave their exit code in `outcome`. */
export function addProjectCommands(program: Command, outcome: { code: number }): void {
  program
    .command('init')
    .description('write a project with a process, a worker, a test and a README')
    .argument('<dir>', 'folder of the project; created if it is missing')
    .addOption(new Option('--lang <language>', 'language of worker and test').choices(languages).default('typescript'))
    .addOption(new Option('--upgrade', "replace the packages in an existing project's sdk folder with this version").conflicts('lang'))
    .action(async (dir: string, { lang, upgrade }: { readonly lang: Language; readonly upgrade?: true }) => {
      if (upgrade) return (await import('./upgrade-project.ts')).upgradeProject(dir);
      const { initProject } = await import('./init-command.ts');
      await initProject(dir, lang);
    });
  const dev = program
    .command('dev')
    .description('run a broker, and deploy the models of a folder again at each change')
    .argument('[dir]', 'folder with .bpmn, .dmn and .form files, or with *.process.ts modules', '.');
  const { port, restPort, managementPort, dataDir, clock, traceUrl } = configOptions;
  for (const { flag, argument, description } of [port, restPort, managementPort, dataDir, clock, traceUrl])
    dev.option(`--${flag} <${argument.toLowerCase()}>`, description);
  dev.action(async (dir: string, flags: Record<string, string | undefined>) => {
    const { runDev } = await import('./dev-command.ts');
    outcome.code = await runDev(dir, { ...flags, dataDir: flags['dataDir'] && pathArgument(flags['dataDir']) });
  });
}
