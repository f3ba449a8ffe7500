/** All commands that query the history. */

import type { ClientCommand } from '../client-command.ts';
import { moveCommand } from '../clusters/move-command.ts';
import { enqueueCommands } from '../enqueue-commands.ts';
import { eraseCommand } from '../erase-command.ts';
import { limitCommands } from '../limit-commands.ts';
import { migrateCommand } from '../project/migrate-command.ts';
import { runsCommand } from '../runs-command.ts';
import { scheduleCommands } from '../schedule-commands.ts';
import { suspensionCommands } from '../suspension-commands.ts';
import { sweepCommand } from '../sweep-command.ts';
import { incidentsCommand } from './incidents.ts';
import { instancesCommand } from './instances.ts';
import { warnOfLeaderless } from './leaderless.ts';
import { retryCommand } from './retry.ts';
import { showCommand } from './show.ts';
import { workCommands } from './work.ts';
import { workersCommand } from './workers.ts';

export const queryCommands: readonly ClientCommand[] = [
  instancesCommand,
  incidentsCommand,
  showCommand,
  workersCommand,
  ...workCommands,
  retryCommand,
  eraseCommand,
  migrateCommand,
  moveCommand,
  ...suspensionCommands,
  ...enqueueCommands,
  runsCommand,
  ...limitCommands,
  ...scheduleCommands,
  sweepCommand,
].map(withWarning);

function withWarning(command: ClientCommand): ClientCommand {
  return {
    ...command,
    async run(call) {
      await warnOfLeaderless(call.client);
      return await command.run(call);
    },
  };
}
