/** The groups of `millrace --help`, with the everyday commands first. */
import type { Command } from 'commander';

const GROUPS: Readonly<Record<string, readonly string[]>> = {
  'Getting started:': ['init', 'dev', 'broker', 'status'],
  'Jobs:': ['enqueue', 'result', 'runs', 'send', 'jobs', 'workers', 'worker', 'schedules', 'schedule', 'limits', 'limit'],
  'Troubleshooting:': ['show', 'incidents', 'retry', 'trace-job', 'suspend', 'resume', 'suspended'],
  'BPMN workflows:': [
    'deploy-resource',
    'create-process-instance',
    'instances',
    'cancel-process-instance',
    'publish-message',
    'broadcast-signal',
    'tasks',
    'complete-user-task',
    'migrate',
    'types',
    'convert',
  ],
  'Operations:': [
    'admin',
    'backup',
    'restore',
    'recover',
    'erase',
    'sweep',
    'log',
    'gateway',
    'create-access',
    'hash-password',
    'bench',
    'mcp',
  ],
  'Multiple clusters:': ['proxy', 'clusters', 'move'],
};
const OTHERS = 'Other commands:';

/** Must be called after the last command was added. */
export function groupHelp(program: Command): void {
  const names = Object.values(GROUPS).flat();
  const rankOf = (command: Command): number => (names.includes(command.name()) ? names.indexOf(command.name()) : names.length);
  for (const command of program.commands)
    command.helpGroup(Object.entries(GROUPS).find(([, members]) => members.includes(command.name()))?.[0] ?? OTHERS);
  // Commander prints groups in the order of this list.
  (program.commands as Command[]).sort((a, b) => rankOf(a) - rankOf(b));
  program.commandsGroup(OTHERS).helpCommand(true);
}
