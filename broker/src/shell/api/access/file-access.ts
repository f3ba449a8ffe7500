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

  /** Throws an Error that names the place and the cure if the file cannot be used. */
  constructor(path: string, timers: Timers, log: Logger) {
    const first = readAccessFile(path);
    // A controlled clock would change when tokens expire.
    super(first, systemClock, log, timers);
    const files = [path, ...(first.signIn?.secretFiles ?? [])];
    this.#files = new ReloadedFiles({ subject: 'the access file', files, load: () => readAccessFile(path), timers, log });
    const use = (settings: AccessSettings): void => {
      this.replace(settings);
      void this.fetchKeys();
      if (settings.signIn?.isEncrypted === false)
        log.warn({ url: settings.signIn.url }, 'people sign in without TLS, so others on the network can take over their sessions');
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
