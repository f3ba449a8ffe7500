/** Internal: lets the MCP server offer the commands of `millrace`. It may change in any release. */

export { checkResource, type ResourceCheck } from './cli/check-resource.ts';
export { type CommandOutput, type CommandRequest, runCommand } from './cli/run-command.ts';
