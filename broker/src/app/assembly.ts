/**
 * Starts and stops a server process. A broker, a gateway, a proxy and a standby are each a list of parts: functions that build one
 * component, register its stop, and provide it to later parts. The parts start in order and stop in reverse.
 */

import type { FileAccess } from '../shell/api/access/file-access.ts';
import type { SecurityFiles } from '../shell/api/access/security-files.ts';
import type { Management } from '../shell/api/management/management.ts';
import type { Rest } from '../shell/api/rest/rest.ts';
import type { Gateway } from '../shell/api/server/gateway.ts';
import type { ClusterConnection } from '../shell/cluster/cluster-connection.ts';
import type { Member } from '../shell/cluster/member.ts';
import type { MemberCredentials } from '../shell/cluster/peers/member-credentials.ts';
import type { ClusterArchive } from '../shell/downstream/archive/cluster-archive.ts';
import type { Archiver } from '../shell/downstream/archive/writing/archiver.ts';
import type { Exporting } from '../shell/downstream/exporting.ts';
import type { ReadModel } from '../shell/downstream/read-model/queries.ts';
import type { Standby } from '../shell/downstream/standby/standby.ts';
import type { OpenChannel } from '../shell/gateway/fleet/channel.ts';
import type { FleetLink } from '../shell/gateway/link/fleet-link.ts';
import type { ProxyContext, ProxyService } from '../shell/gateway/proxy/proxy-context.ts';
import type { LocalClusterView } from '../shell/gateway/service/admin/local-cluster-view.ts';
import type { ServiceContext } from '../shell/gateway/service/context/gateway-context.ts';
import type { OpenPartition } from '../shell/partition/replica/open-options.ts';
import type { ControlledClock } from '../shell/platform/controlled-clock.ts';
import type { HealthComponent } from '../shell/platform/health-component.ts';
import type { Logger } from '../shell/platform/logger.ts';
import type { Platform } from '../shell/platform/platform.ts';
import type { Config } from './config/config.ts';
import type { DataFolder } from './data-folder.ts';

/** Builds one thing from `shell/`, and says how it stops. It may throw a `StartError`. */
export type Part = (assembly: Assembly) => void | Promise<void>;

/** What parts provide for later ones. A part that nothing else uses needs no entry. */
interface Provided {
  /** Missing when authentication is off. */
  access: FileAccess;
  folder: DataFolder;
  member: Member;
  /** The connection to the other members of the cluster. A single broker has neither this nor `credentials`. */
  connection: ClusterConnection;
  credentials: MemberCredentials;
  clusterView: LocalClusterView;
  management: Management;
  exporting: Exporting;
  archive: ClusterArchive;
  fleetLink: FleetLink;
  /** Missing without `--archive`. */
  archiver: Archiver;
  /** Missing with `--read-model off`. */
  readModel: ReadModel;
  /** Reads the result of an instance from the log. Only the in-process broker for tests provides it, as it may have no history. */
  outcomeInLog: NonNullable<ServiceContext['outcomeInLog']>;
  gateway: Gateway;
  /** A proxy provides `proxy` and `proxyGateway` in place of `member` and `gateway`. */
  proxy: ProxyService;
  proxyGateway: Gateway<ProxyContext>;
  standby: Standby;
  rest: Rest;
  security: SecurityFiles;
}

/** What every part is given. */
export interface Environment {
  readonly config: Config;
  readonly platform: Platform;
  readonly log: Logger;
  /** The clock of the platform, if tests can move it. */
  readonly controlledClock: ControlledClock | undefined;
  readonly openPartition: OpenPartition;
  /** Connects to another cluster. */
  readonly openChannel: OpenChannel;
  /** Called when the broker has stopped for good, because a promoted standby or a restored copy has replaced its cluster. */
  readonly onSuperseded?: (() => void) | undefined;
}

export class Assembly {
  readonly environment: Environment;
  readonly #provided: Partial<Provided> = {};
  readonly #stops: (() => unknown)[] = [];
  readonly #health: (() => readonly HealthComponent[])[] = [];
  #isStarted = false;
  #stopping: Promise<void> | undefined;

  constructor(environment: Environment) {
    this.environment = environment;
  }

  get phase(): 'starting' | 'running' | 'stopping' {
    if (this.#stopping !== undefined) return 'stopping';
    return this.#isStarted ? 'running' : 'starting';
  }

  /** Starts the parts one after the other. If one throws, all that has started is stopped before this rejects. */
  async start(parts: readonly Part[]): Promise<void> {
    try {
      for (const part of parts) await part(this);
      this.#isStarted = true;
    } catch (error) {
      await this.stop();
      throw error;
    }
  }

  /** Calls what was given to {@link onStop}, the last one first. A second call waits for the first. */
  stop(): Promise<void> {
    this.#stopping ??= this.#stopAll();
    return this.#stopping;
  }

  /** Registers a step of the stop. A promise that it returns is awaited. */
  onStop(stop: () => unknown): void {
    this.#stops.push(stop);
  }

  provide<Name extends keyof Provided>(name: Name, value: Provided[Name]): void {
    this.#provided[name] = value;
  }

  /** Returns what an earlier part has provided. Throws if the list of parts has a wrong order. */
  get<Name extends keyof Provided>(name: Name): Provided[Name] {
    const value = this.find(name);
    if (value === undefined) throw new Error(`Expected an earlier part to provide '${name}', but none has`);
    return value;
  }

  /** Like {@link get}, but returns undefined for a component that is optional or has not started yet. */
  find<Name extends keyof Provided>(name: Name): Provided[Name] | undefined {
    return this.#provided[name];
  }

  /** Adds components to the health endpoints. */
  reportHealth(components: () => readonly HealthComponent[]): void {
    this.#health.push(components);
  }

  /** The components of all parts, in their order. */
  health(): readonly HealthComponent[] {
    return this.#health.flatMap((components) => components());
  }

  /** Goes on after a step that fails, so that the data folder is unlocked and the ports are closed. Then it throws the first error. */
  async #stopAll(): Promise<void> {
    const errors: unknown[] = [];
    for (const stop of this.#stops.toReversed()) {
      try {
        await stop();
      } catch (error) {
        errors.push(error);
      }
    }
    if (errors.length > 0) throw errors[0];
  }
}
