/** The start-up step that connects a broker or a gateway with the other clusters of its fleet: the clusters that share deployments. */
import { FleetLink } from '../../shell/gateway/link/fleet-link.ts';
import { withWarnings } from '../../shell/gateway/service/admin/fleet-warnings.ts';
import type { ContextOptions } from '../../shell/gateway/service/create-context.ts';
import type { Assembly } from '../assembly.ts';

/** Creates the link to the other clusters. The link observes the replicas, so this step must run before they open. */
export function fleetLink(assembly: Assembly): void {
  const { config, platform, log, openChannel } = assembly.environment;
  const { clusterId, dataDir, advertiseHost } = config;
  const barrier = assembly.find('archiver') && (() => assembly.get('archive').barrier());
  const link = new FleetLink({
    clusterId,
    dataDir,
    advertiseHost,
    options: config,
    barrier,
    member: assembly.get('member'),
    platform,
    log,
    openChannel,
  });
  assembly.provide('fleetLink', link);
  assembly.reportHealth(() => link.health());
  assembly.onStop(() => link.close());
}

/** The link and its fleet service, in the form that the gateway's services take. */
export function fleetServices(assembly: Assembly): Pick<ContextOptions, 'fleet' | 'link'> {
  const link = assembly.get('fleetLink');
  return { fleet: withWarnings(link.service, assembly.environment.log), link };
}
