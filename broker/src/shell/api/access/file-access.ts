/** Keeps an {@link Access} in step with the file of `--access`. */
import { systemClock } from '../../platform/clock.ts';
import type { Logger } from '../../platform/logger.ts';
import { ReloadedFiles } from '../../platform/reloaded-files.ts';
import type { Timers } from '../../platform/timers.ts';
import { Access } from './access.ts';
import { type AccessSettings, readAccessFile } from './access-file.ts';

/** The access of a broker, with the files that it comes from. */
export class FileAccess extends Access {
  readonly #files: ReloadedFiles<AccessSettings>;

  /**
   * Throws an Error that names the place and the remedy if the file cannot be used. `hasTlsProxy`: a reverse proxy in front terminates TLS.
   */
  constructor(path: string, timers: Timers, log: Logger, hasTlsProxy: boolean) {
    const load = (): AccessSettings => {
      const settings = readAccessFile(path);
      if (settings.signIn?.isEncrypted !== false || hasTlsProxy) return settings;
      throw new Error(
        `--access ${path}: people would sign in at ${settings.signIn.url} without TLS, so others on the network could take over their sessions: use https in 'url' of 'signIn'`,
      );
    };
    const first = load();
    // Always the system clock: a clock that tests move would change when tokens expire.
    super(first, systemClock, log, timers);
    const files = [path, ...(first.signIn?.secretFiles ?? [])];
    this.#files = new ReloadedFiles({ subject: 'the access file', files, load, timers, log });
    const use = (settings: AccessSettings): void => {
      this.replace(settings);
      void this.fetchKeys();
    };
    use(this.#files.value);
    this.#files.onChange(use);
  }

  /** Why the file as it is now is not in use. Undefined when it is. */
  get problem(): string | undefined {
    return this.#files.problem;
  }

  close(): void {
    this.#files.close();
  }
}
