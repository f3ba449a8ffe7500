/**
 * Chooses the connection of a call. Commands have one of their own, so that they never wait behind
 * long calls: a connection carries a limited number of calls at the same time, and a proxy sets the
 * limit.
 */
import type { GatewayList } from './gateway-list.ts';

/** Room for one long call on a connection. */
export interface LongCallSlot {
  readonly gateways: GatewayList;
  /** Must be called once, when the call has ended. */
  readonly release: () => void;
}

/**
 * Long calls on one connection. RFC 9113 (section 6.5.2) recommends that a server allows at least
 * 100 streams; HAProxy allows 100 and nginx 128 by default.
 */
const LONG_CALLS_MAX = 100;
/** Connections to one gateway for each kind of long calls. When all are full, further calls share them. */
const LONG_CONNECTIONS_MAX = 50;

/**
 * The HTTP/2 flow-control window of job streams, in bytes. With the default of 64 KiB, each large job would wait for a round trip. It is
 * safe here, because the worker limits the jobs on a job stream. On other streams, the window is the only back pressure.
 */
export const JOB_STREAM_WINDOW_BYTES = 512 * 1024;

interface LongConnection {
  readonly gateways: GatewayList;
  readonly isForJobStreams: boolean;
  calls: number;
}

/** The connections of one client. */
export class Connections {
  /** For calls that are answered at once. */
  readonly commands: GatewayList;
  readonly #open: (isForJobStreams: boolean) => GatewayList;
  readonly #long: LongConnection[] = [];
  /** Only for probes, which must not wait behind a large request. */
  #probed: GatewayList | undefined;

  /** `open` makes a list of the gateways that shares no connection with another list. */
  constructor(commands: GatewayList, open: (isForJobStreams: boolean) => GatewayList) {
    this.commands = commands;
    this.#open = open;
  }

  /** Finds room for a call that stays open: a long poll, a stream, an awaited result. */
  reserve(isForJobStreams = false): LongCallSlot {
    const connection = this.#withRoom(isForJobStreams);
    connection.calls += 1;
    return {
      gateways: connection.gateways,
      release() {
        connection.calls -= 1;
      },
    };
  }

  /** Calls `abandon` when the gateway of a unary call stops responding and another one answers. Returns a function that stops watching. */
  watch(address: string, abandon: (reason: string) => void, isCommand: boolean): (() => void) | undefined {
    return this.commands.hasSeveral ? (this.#probed ??= this.#open(false)).watch(address, abandon, isCommand) : undefined;
  }

  /** Closes all of them. */
  close(): void {
    this.#probed?.close();
    this.commands.close();
    for (const { gateways } of this.#long) gateways.close();
  }

  #withRoom(isForJobStreams: boolean): LongConnection {
    const fitting = this.#long.filter((one) => one.isForJobStreams === isForJobStreams);
    const free = fitting.find(({ calls }) => calls < LONG_CALLS_MAX);
    if (free !== undefined) return free;
    if (fitting.length >= LONG_CONNECTIONS_MAX) return fitting.reduce((least, one) => (one.calls < least.calls ? one : least));
    const opened = { gateways: this.#open(isForJobStreams), isForJobStreams, calls: 0 };
    this.#long.push(opened);
    return opened;
  }
}
