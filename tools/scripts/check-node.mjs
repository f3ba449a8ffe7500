/**
 * Ends with one clear line when Node is too old. It uses no new syntax, because old versions of
 * Node must run it.
 */

/**
 * Oldest supported version of Node, as [major, minor]. It is the same as "engines" in package.json.
 */
export const NODE_VERSION_MIN = [20, 19];

/**
 * Says what is wrong with a Node version, or '' when it will do.
 * @param {string} version as in `process.versions.node`, for example "20.19.0"
 */
export function problemWithNode(version) {
  const parts = version.split('.').map(Number);
  const isEnough = parts[0] > NODE_VERSION_MIN[0] || (parts[0] === NODE_VERSION_MIN[0] && parts[1] >= NODE_VERSION_MIN[1]);
  if (isEnough) return '';
  return `Expected Node ${NODE_VERSION_MIN.join('.')} or newer, but this is Node ${version}. Install a current one from https://nodejs.org and run the command again.`;
}

/** Ends the process with exit code 1 and one line when this Node is too old. */
export function requireNode() {
  const problem = problemWithNode(process.versions.node);
  if (problem === '') return;
  console.error(problem);
  process.exit(1);
}
