/**
 * Summarizes the settings that a cluster publishes for its standbys, which are copies at another site that can take over. A standby
 * compares the summary with its own settings, so that differences are noticed before a promotion.
 */
import { isProblem } from '../../core/protocol/problem.ts';
import { EVERYBODY } from '../../shell/api/access/permissions.ts';
import type { SiteSettings } from '../../shell/downstream/archive/format/marks.ts';
import { readExporterSpec } from '../../shell/downstream/exporters/exporter-spec.ts';
import { settingsOf } from '../../shell/gateway/link/shared-settings.ts';
import { LOOPBACK } from '../parts/security.ts';
import type { Config } from './config.ts';
import { ARCHIVE_DEFAULTS } from './options/archive.ts';

const HOUR_MS = 3_600_000;

const presence = (value: unknown): string => (value === undefined ? 'unset' : 'set');

/** Paths and addresses differ between sites and may have passwords, so only their presence counts. */
export function siteFlagsOf(config: Config): SiteSettings['flags'] {
  const exporters = config.exporter.map((text) => readExporterSpec(text)).flatMap((spec) => (isProblem(spec) ? [] : spec.name));
  return {
    ...settingsOf(config),
    '--host': LOOPBACK.has(config.host) ? 'loopback' : 'public',
    '--access': presence(config.access === EVERYBODY ? undefined : config.access),
    '--tls-certificate': presence(config.tlsCertificate),
    '--tls-client-ca': presence(config.tlsClientCa),
    '--fleet-tls': config.fleetTls ?? ((config.fleetTlsCa ?? config.fleetTlsCertificate) === undefined ? 'off' : 'on'),
    '--fleet-tls-certificate': presence(config.fleetTlsCertificate),
    '--fleet-credentials-file': presence(config.fleetCredentialsFile),
    '--exporter': exporters.sort().join(' and ') || 'unset',
    '--read-model': ['sqlite', 'off'].includes(config.readModel) ? config.readModel : 'postgres',
    '--keep': `${config.keep.keepMs / HOUR_MS}h,${config.keep.keepBytes / 2 ** 20}MB`,
    '--archive-keep-log': `${(config.archiveKeepLog ?? ARCHIVE_DEFAULTS.keepLogMs) / HOUR_MS}h`,
    '--archive-keep-bases': `${(config.archiveKeepBases ?? ARCHIVE_DEFAULTS.keepBasesMs) / HOUR_MS}h`,
  };
}
