/** Watches the certificates and other files that guard a broker: when they expire, and whether a change could be loaded. */

import type { MemberCredentials } from '../../cluster/peers/member-credentials.ts';
import type { CertificateFiles, Validity } from '../../platform/certificate-files.ts';
import type { HealthComponent } from '../../platform/health-component.ts';
import type { Logger } from '../../platform/logger.ts';
import type { Platform } from '../../platform/platform.ts';
import type { ReloadedFiles } from '../../platform/reloaded-files.ts';
import type { Cancel } from '../../platform/timers.ts';
import { reloadedTlsFiles, type TlsFiles } from '../wire/listener.ts';

const DAY_MS = 86_400_000;
/**
 * A certificate is reported in the last fifth of its life, and at most 14 days before its end. Tools renew when a third
 * is left, so short-lived ones are not reported all the time. deploy/monitoring/alerts.yml has the same numbers.
 */
const WARNING_SHARE = 0.2;
const WARNING_MS_MAX = 14 * DAY_MS;
/** Time between two polls of the dates, in milliseconds. A warning is repeated daily. */
const POLL_MS = 5_000;

export interface SecurityFilesParts {
  /** The system clock, never one that tests move, because peers check certificates by the real time. */
  readonly platform: Pick<Platform, 'clock' | 'timers'>;
  readonly log: Logger;
  /** The files of the ports for clients. */
  readonly tls: TlsFiles | undefined;
  readonly member: Pick<MemberCredentials, 'secret' | 'certificates'> | undefined;
  readonly access?: { readonly problem: string | undefined } | undefined;
}

/** The files that guard the broker. */
export interface SecurityView {
  /** `use`: `clients` or `brokers`. */
  certificates(): readonly (Validity & { readonly use: string })[];
  /** The flags whose files are reloaded, each with the reason why its newest version is not in use. */
  reloads(): readonly { readonly flag: string; readonly problem: string | undefined }[];
}

type Certificate = ReturnType<SecurityView['certificates']>[number];

export class SecurityFiles implements SecurityView {
  readonly #parts: SecurityFilesParts;
  readonly #clients: ReloadedFiles<CertificateFiles> | undefined;
  /** When each present warning was written, by the monotonic clock. */
  #warnedMs = new Map<string, number>();
  #cancelPoll: Cancel | undefined;

  /** Throws when the files for clients cannot be used. */
  constructor(parts: SecurityFilesParts) {
    this.#parts = parts;
    // No logger is passed, because the servers watch the same files and log each reload.
    this.#clients = parts.tls && reloadedTlsFiles(parts.tls, { timers: parts.platform.timers });
    if (this.certificates().length > 0) this.#poll();
  }

  certificates(): readonly Certificate[] {
    const uses = Object.entries({ clients: this.#clients, brokers: this.#parts.member?.certificates });
    return uses.flatMap(([use, files]) => files?.value.validities.map((validity) => ({ use, ...validity })) ?? []);
  }

  reloads(): ReturnType<SecurityView['reloads']> {
    const { member } = this.#parts;
    const all = {
      'tls-certificate': this.#clients,
      'internal-tls-certificate': member?.certificates,
      'cluster-secret-file': member?.secret,
      access: this.#parts.access,
    };
    return Object.entries(all).flatMap(([flag, files]) => (files === undefined ? [] : { flag, problem: files.problem }));
  }

  /** The health components. They are optional, so the broker stays ready: open connections go on, and a restart would fix nothing. */
  components(): readonly HealthComponent[] {
    const component = (name: string, reason: string | undefined): HealthComponent => ({
      name,
      healthy: reason === undefined,
      isOptional: true,
      reason: reason ?? '',
    });
    return [
      ...this.certificates().map((certificate) => component(`certificate ${certificate.file}`, this.#problemOf(certificate))),
      ...this.reloads().flatMap(({ flag, problem }) =>
        problem === undefined ? [] : component(`reload of --${flag}`, `the previous version stays in use: ${problem}`),
      ),
    ];
  }

  close(): void {
    this.#clients?.close();
    this.#cancelPoll?.();
  }

  #problemOf({ file, fromMs, untilMs }: Certificate): string | undefined {
    const nowMs = this.#parts.platform.clock.nowMs();
    const [from, until] = [fromMs, untilMs].map((ms) => new Date(ms).toISOString());
    const remedy = 'Renew it; the broker reloads the file without a restart';
    if (nowMs < fromMs) return `the certificate in ${file} is not valid before ${from}, so new connections fail. Check the clocks`;
    if (nowMs > untilMs) return `the certificate in ${file} expired at ${until}, so new connections fail. ${remedy}`;
    const isNearEnd = untilMs - nowMs < Math.min(WARNING_MS_MAX, (untilMs - fromMs) * WARNING_SHARE);
    return isNearEnd ? `the certificate in ${file} expires at ${until}. ${remedy}` : undefined;
  }

  #poll(): void {
    const { platform, log } = this.#parts;
    this.#cancelPoll = platform.timers.schedule(POLL_MS, () => this.#poll());
    const nowMs = platform.clock.monotonicMs();
    const warnedMs = new Map<string, number>();
    for (const problem of new Set(this.certificates().flatMap((certificate) => this.#problemOf(certificate) ?? []))) {
      const lastMs = this.#warnedMs.get(problem);
      const isDue = lastMs === undefined || nowMs - lastMs >= DAY_MS;
      if (isDue) log.warn({}, problem);
      warnedMs.set(problem, isDue ? nowMs : lastMs);
    }
    this.#warnedMs = warnedMs;
  }
}
