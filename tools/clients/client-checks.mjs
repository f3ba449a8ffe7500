/** Runs the scripts in the folders of the clients, and judges their results. */
import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { withLock } from '../support/file-lock.mjs';
import { inWords, root, run, sharedCache } from '../support/run.mjs';

/** Exit code of a script whose tool chain is not installed. Automake's tests use the same. */
const NOT_INSTALLED = 77;
/** Exit code of a script that was stopped because its time was over. */
const OUT_OF_TIME = 124;
const SOURCE_FILE = /\.(go|java|py|rs)$/;
/** Folders of build output and of tools. */
const FOREIGN_FOLDER = /(^|\/)(target|venv|\.[^/]+)\//;
/** A line of a linter: the path, then the line number. */
const FINDING = /^(?:\.\/)?([^\s:]+\.(?:go|java|py|rs)):\d+/;

/** @typedef {'ok' | 'left out' | 'FAILED'} Verdict */

/** The scripts of all languages, with one time limit for all. */
export class ClientChecks {
  #top;
  #cache;
  #isFull;
  #isStrict;
  #endMs;

  /**
   * @param {{ top?: string, cache?: string, isFull?: boolean, isStrict?: boolean, limitMs?: number }} options top: the repository;
   * cache: the folder that clones share; isFull: linters check all files; isStrict: a missing tool chain is a failure;
   * limitMs: for all scripts together, default none
   */
  constructor({ top = root, cache = sharedCache, isFull = false, isStrict = false, limitMs }) {
    this.#top = top;
    this.#cache = resolve(cache);
    this.#isFull = isFull;
    this.#isStrict = isStrict;
    this.#endMs = limitMs === undefined ? undefined : Date.now() + limitMs;
  }

  /**
   * Runs a script of a language, and prints its verdict.
   * @param {string} language
   * @param {string[]} script its name and arguments
   * @param {(output: string) => string[]} [findingsOf] what fails a script that ended with 0
   * @returns {Promise<Verdict>}
   */
  async run(language, script, findingsOf = () => []) {
    const env = {
      TOOLS: this.toolsOf(language),
      BUILT: join(this.#top, '.cache', 'clients', language),
      FULL: this.#isFull ? 'true' : '',
      PATH: `${join(root, 'node_modules', '.bin')}${delimiter}${process.env.PATH}`,
    };
    for (const folder of [env.TOOLS, env.BUILT]) mkdirSync(folder, { recursive: true });
    const { code, output, durationMs } = await withLock(`${env.TOOLS}.lock`, () => {
      const limitMs = this.#endMs === undefined ? undefined : Math.max(1, this.#endMs - Date.now());
      // No compiler may outlive the lock.
      return run(['sh', ...script], { cwd: join(this.#top, 'clients', language), env, limitMs, isKilled: true });
    });
    const findings = code === 0 ? findingsOf(output) : [];
    const verdict = code === 0 && findings.length === 0 ? 'ok' : code === NOT_INSTALLED && !this.#isStrict ? 'left out' : 'FAILED';
    const why = code === OUT_OF_TIME ? ': the time limit is over' : code === NOT_INSTALLED ? `: ${output.trim().split('\n').at(-1)}` : '';
    console.log(`${verdict.padEnd(9)} ${language.padEnd(8)} ${script[0].padEnd(12)} ${inWords(durationMs)}${why}`);
    if (verdict === 'FAILED' && code !== NOT_INSTALLED)
      console.log((code === 0 ? findings.join('\n') : output.trimEnd()).replace(/^/gm, '          '));
    return verdict;
  }

  /**
   * Runs the linters of a language on the files that clients/unlinted-files.txt does not name.
   * @param {string} language
   * @returns {Promise<Verdict>}
   */
  async lint(language) {
    const folder = join(this.#top, 'clients', language);
    const unlinted = new Set(readFileSync(join(this.#top, 'clients', 'unlinted-files.txt'), 'utf8').split('\n'));
    const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter(
      (path) => SOURCE_FILE.test(path) && !FOREIGN_FOLDER.test(path) && !unlinted.has(`${language}/${path}`),
    );
    if (files.length === 0 || !existsSync(join(folder, 'lint.sh'))) return 'ok';
    // Some linters read whole packages, and also report the other files.
    const findingsOf = (/** @type {string} */ output) => output.split('\n').filter((line) => files.includes(FINDING.exec(line)?.[1] ?? ''));
    return this.run(language, ['lint.sh', ...files.sort()], findingsOf);
  }

  /**
   * The folder in which the scripts of a language keep their tools. All clones share it.
   * @param {string} language
   * @returns {string}
   */
  toolsOf(language) {
    return join(this.#cache, 'clients', language);
  }
}
