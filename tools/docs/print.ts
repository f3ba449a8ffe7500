/** Prints the generated parts of the manual as JSON, by the page that the site adds them to. */
import { callsReference } from './calls.ts';
import { commandsReference } from './commands.ts';

const parts = { 'docs/reference/calls.md': callsReference(), 'docs/reference/commands.md': await commandsReference() };
process.stdout.write(JSON.stringify(parts));
