/** Describes every command and flag of `millrace`, from the program's own definitions. */
import type { Command } from 'commander';
import { defineProgram } from '../../broker/src/cli/program.ts';
import { code, prose, table } from './markdown.ts';

/** Their flags have a page of their own. */
const SERVERS = ['broker', 'gateway', 'proxy'];

export async function commandsReference(): Promise<string> {
  const { commands } = await defineProgram([], { code: 0 });
  return [...new Set(commands.map((command) => command.helpGroup()))]
    .flatMap((group) => [
      `## ${group.replace(/:$/, '')}`,
      ...commands.filter((command) => command.helpGroup() === group).flatMap((command) => sectionsOf(command, 'millrace')),
    ])
    .join('\n\n');
}

function sectionsOf(command: Command, parent: string): string[] {
  const name = `${parent} ${command.name()}`;
  const help = command.createHelp();
  const options = command.options.filter(({ hidden }) => !hidden);
  const rows = [
    ...help.visibleArguments(command).map((argument) => [code([argument.name()]), prose(help.argumentDescription(argument))]),
    ...options.map((option) => [code([option.flags]), prose(help.optionDescription(option))]),
  ];
  const flags = SERVERS.includes(command.name())
    ? `It takes these [broker flags](broker-flags.md): ${code(options.flatMap(({ long }) => long ?? []))}.`
    : table(['Argument or flag', 'Description'], rows);
  return [
    `### ${name}`,
    `${prose(command.description().replace(/^./, (first) => first.toUpperCase()))}.${command.alias() ? ` Alias: ${code(command.aliases())}.` : ''}`,
    `\`\`\`text\n${name} ${command.usage()}\n\`\`\``,
    ...(rows.length > 0 ? [flags] : []),
    ...command.commands.flatMap((child) => sectionsOf(child, name)),
  ];
}
