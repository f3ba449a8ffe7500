/** For the planted bugs of the simulation. */
export { ReplayChecks } from './legacy/replay-checks.ts';
