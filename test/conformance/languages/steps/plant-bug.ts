/** Imported before the TypeScript worker, it puts the bug with the index PLANTED_BUG into its sources. */
import { ok } from 'node:assert';
import { editBugs } from '../../../simulation/steps/planted-bugs.ts';

const bug = editBugs[Number(process.env['PLANTED_BUG'])];
ok(bug, `Expected PLANTED_BUG to be a number below ${editBugs.length}`);
Object.defineProperty(...bug.member);
