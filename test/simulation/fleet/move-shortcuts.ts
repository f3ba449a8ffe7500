/** Shortcuts in the protocol of moves that lose or double work. The simulation must find each. */

import { instanceMoveCommands } from '../../../broker/src/core/engine/commands/instance-move.ts';
import { jobCommands } from '../../../broker/src/core/engine/commands/job.ts';
import { processMessageSubscriptionCommands } from '../../../broker/src/core/engine/commands/process-message-subscription.ts';
import { sendSubscription } from '../../../broker/src/core/engine/routing/subscription-requests.ts';
import type { PlantedMember } from '../planted-member.ts';
import { around, withMethod } from './refuted-designs.ts';

const nothing = (): undefined => undefined;

/** The target may have taken the instance, and only its answer is late. */
const thawAfterTimeOut = around<'INSTANCE_MOVE', 'CONTINUE'>(instanceMoveCommands, 'CONTINUE', (p, command, sound) => {
  const row = p.state.moves.departures.get(command.key);
  if (row?.phase !== 'SEALED') return sound(p, command);
  return instanceMoveCommands.CONCLUDE(p, { ...command, value: { ...row.value, obstacle: 'CANCELED', reason: 'the time is over' } });
});

/** A request that comes again is taken for a new one. */
const forgetVerdict = around<'INSTANCE_MOVE', 'IMPORT'>(instanceMoveCommands, 'IMPORT', (p, command, sound) =>
  withMethod(p.state.moves, 'verdictOn', nothing, () => sound(p, command)),
);

/** Until the target has opened them again, a message without a time to live meets nobody. */
const closeFirst = around<'INSTANCE_MOVE', 'CONTINUE'>(instanceMoveCommands, 'CONTINUE', (p, command, sound) => {
  const before = p.state.moves.departures.get(command.key);
  const refused = sound(p, command);
  const row = p.state.moves.departures.get(command.key);
  if (before?.phase === 'WAITING' && row?.phase === 'SEALED')
    for (const { value } of row.value.rows.subscriptions) sendSubscription(p, 'DELETE', value);
  return refused;
});

/** An offer that still has the address of the source finds no row there, and counts as taken. */
const deleteEarly = around<'PROCESS_MESSAGE_SUBSCRIPTION', 'CORRELATE'>(
  processMessageSubscriptionCommands,
  'CORRELATE',
  (p, command, sound) =>
    p.state.moves.departureOf(command.value.subscriptionKey)?.phase === 'MOVED'
      ? withMethod(p.state.moves, 'departureOf', nothing, () => sound(p, command))
      : sound(p, command),
);

/** The target takes an offer that the source has taken, and whose answer is late. */
const noOfferNumber = around<'INSTANCE_MOVE', 'IMPORT'>(instanceMoveCommands, 'IMPORT', (p, command, sound) => {
  const field = command.value.rowsOfLevel6.elements.length > 0 ? 'rowsOfLevel6' : 'rowsOfLevel5';
  const rows = command.value[field];
  const subscriptions = rows.subscriptions.map(({ key, value }) => ({ key, value: { ...value, offer: 0 } }));
  return sound(p, { ...command, value: { ...command.value, [field]: { ...rows, subscriptions } } });
});

/** The rows have been sent, so the job is still open at the target. */
const frozenTakesJobs = around<'JOB', 'COMPLETE'>(jobCommands, 'COMPLETE', (p, command, sound) => {
  const job = p.state.moves.departureOf(command.key)?.value.rows.jobs.find(({ key }) => key === command.key);
  if (job === undefined) return sound(p, command);
  p.answer(p.compose('JOB', 'COMPLETED', job.key, job.value));
  return undefined;
});

export const moveShortcuts = {
  'a frozen instance thaws after a time-out': thawAfterTimeOut,
  'the target of a move forgets its verdict': forgetVerdict,
  'a move closes the subscriptions first': closeFirst,
  'the source forgets an instance before its subscriptions are readdressed': deleteEarly,
  'the number of the last offer does not move': noOfferNumber,
  'a frozen instance accepts the outcome of a job': frozenTakesJobs,
} as const satisfies Readonly<Record<string, PlantedMember>>;
