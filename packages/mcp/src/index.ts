/** The public API of @millrace/mcp. */
export type { McpHttpOptions } from './http.ts';
export { type McpOptions, serveMcp } from './serve.ts';
