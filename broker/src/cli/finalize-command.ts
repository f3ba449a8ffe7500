/** `millrace admin finalize`: ends a rolling upgrade. */
import { wholeNumber } from './arguments.ts';
import type { ClientCommand } from './client-command.ts';
import { printError } from './output.ts';

export const finalizeCommand: ClientCommand = {
  name: 'finalize',
  description: 'end a rolling upgrade: raise the feature level; afterwards no broker can go back to an older release',
  options: [
    ['--level <n>', 'the new feature level; default: the highest that a member supports'],
    ['--dry-run', 'only check that all members are present and support it'],
  ],
  async run({ client, options }) {
    const dryRun = options.isSet('dryRun');
    const { previousLevel, level } = await client.finalizeUpgrade({ level: wholeNumber(options.text('level'), '--level'), dryRun });
    const raised = `the feature level ${dryRun ? 'would rise' : 'has risen'} from ${previousLevel} to ${level}`;
    process.stdout.write(`${level === previousLevel ? `nothing to do: the feature level is ${level}` : raised}\n`);
    const archive = level === previousLevel ? [] : ((await client.clusterState().catch(() => undefined))?.archive ?? []);
    if (archive.length > 0)
      printError(`Warning: a standby whose release lacks feature level ${level} stops following at that level: upgrade every standby`);
    return true;
  },
};
