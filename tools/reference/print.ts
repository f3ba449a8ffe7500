/** Prints the generated parts of the manual as JSON, by the page that the site adds them to. */
import { callsReference } from './calls.ts';
import { commandsReference } from './commands.ts';

console.log(JSON.stringify({ 'docs/reference/calls.md': callsReference(), 'docs/reference/commands.md': await commandsReference() }));
