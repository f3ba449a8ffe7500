/** What a test cluster needs of the place where its servers run. */

/** Flags by their names, such as `read-model`, or by their keys in the configuration, such as `readModel`. A list repeats a flag. */
export type Flags = Readonly<Record<string, string | number | readonly string[] | undefined>>;

/** A running broker, gateway or proxy. Addresses are `host:port`. */
export interface Server {
  readonly gatewayAddress: string;
  readonly managementAddress: string;
  readonly restAddress: string;
  /** Stops it as an operator does. */
  stop(): Promise<unknown>;
}

/** A proxy has all that a broker has, but partitions. */
export type ProxyOf<Broker extends Server> = Server & Omit<Broker, 'partitions'>;

/** Each start gets flags by their names, and a file for the log of a server that would print it. Ports that are not given are free ones. */
export interface Backend<Broker extends Server> {
  /** The flags of the ports that a broker keeps when it starts again. */
  readonly fixedPorts: readonly string[];
  startBroker(flags: Flags, logFile: string): Promise<Broker>;
  startGateway(flags: Flags, logFile: string): Promise<Broker>;
  startProxy(flags: Flags, logFile: string): Promise<ProxyOf<Broker>>;
  /** Ends a server whose data is not needed any more, in the fastest way. It may have ended already. */
  end(server: ProxyOf<Broker>): Promise<unknown>;
}

/** Returns the flags by their names. Later ones replace earlier ones. */
export function mergeFlags(...layers: readonly (Flags | undefined)[]): Flags {
  const given = layers.flatMap((flags) => Object.entries(flags ?? {})).filter(([, value]) => value !== undefined);
  return Object.fromEntries(given.map(([key, value]) => [key.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`), value]));
}

export function portOf(address: string): string {
  return address.slice(address.lastIndexOf(':') + 1);
}
