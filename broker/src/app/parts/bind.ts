/** Opens a port, and says what to do when that is not possible. */
import { type Config, portOf } from '../config/config.ts';
import { StartError } from '../start-error.ts';

const PORT_NAMES = { port: 'gateway port', internalPort: 'internal port', managementPort: 'management port', restPort: 'REST port' };

/** Calls `open` with the port of an option. Rejects with a {@link StartError}. */
export async function bind<Server>(
  config: Config,
  option: keyof typeof PORT_NAMES,
  open: (port: number) => Promise<Server>,
): Promise<Server> {
  const port = portOf(config, option);
  try {
    return await open(port);
  } catch (error) {
    const reason = isPortInUse(error) ? `it is in use. Stop the program that has it, or start with ${offsetAdvice(config)}` : String(error);
    throw new StartError(`cannot open the ${PORT_NAMES[option]} ${config.host}:${port}: ${reason}`);
  }
}

export function isPortInUse(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'EADDRINUSE';
}

/**
 * Suggests a port offset. In a cluster on one machine, each broker uses its node id as offset, so 1 is suggested only to a single broker.
 */
function offsetAdvice({ portOffset, clusterSize, nodeId }: Config): string {
  const free = clusterSize === 1 ? 1 : nodeId;
  return portOffset === 0 && free > 0 ? `--port-offset ${free}` : 'another --port-offset';
}
