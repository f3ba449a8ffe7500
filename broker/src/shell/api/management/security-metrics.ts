/** Metrics of the certificates in use, and of files whose change could not be loaded. */
import { Gauge, type Registry } from '@prometheus-io/client';
import type { Validity } from '../../platform/certificate-files.ts';
import type { ProcessView } from './page-request.ts';

const certificateGauges = {
  expiry_timestamp_seconds: ['When the certificate in use expires, in seconds since 1970', ({ untilMs }) => untilMs],
  lifetime_seconds: ['Length of the validity period of the certificate in use', ({ fromMs, untilMs }) => untilMs - fromMs],
} as const satisfies Record<string, readonly [string, (validity: Validity) => number]>;

export function addSecurityMetrics(registry: Registry, view: ProcessView): void {
  for (const [name, [help, readMs]] of Object.entries(certificateGauges))
    new Gauge({
      name: `millrace_certificate_${name}`,
      help,
      labelNames: ['use', 'file'],
      registers: [registry],
      collect() {
        for (const found of view.security?.()?.certificates() ?? []) this.set({ use: found.use, file: found.file }, readMs(found) / 1000);
      },
    });
  new Gauge({
    name: 'millrace_file_reload_failed',
    help: '1 while the files of a flag have changed and cannot be used, so that their previous version is in use',
    labelNames: ['flag'],
    registers: [registry],
    collect() {
      for (const { flag, problem } of view.security?.()?.reloads() ?? []) this.set({ flag }, Number(problem !== undefined));
    },
  });
}
