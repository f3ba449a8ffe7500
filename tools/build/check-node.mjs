/**
 * Ends with one clear line when Node is too old. It uses no new syntax, because old versions of
 * Node must run it.
 */

/** Oldest supported major version of Node. It is the same as "engines" in package.json. */
const NODE_VERSION_MIN = 26;

/**
 * Says what is wrong with a Node version, or '' when it will do.
 * @param {string} version as in `process.versions.node`, for example "26.1.0"
 */
export function problemWithNode(version) {
  if (Number.parseInt(version, 10) >= NODE_VERSION_MIN) return '';
  return `Expected Node ${NODE_VERSION_MIN} or newer, but this is Node ${version}. Install a current one from https://nodejs.org and run the command again.`;
}

/** Ends the process with exit code 1 and one line when this Node is too old. */
export function requireNode() {
  const problem = problemWithNode(process.versions.node);
  if (problem === '') return;
  console.error(problem);
  process.exit(1);
}
