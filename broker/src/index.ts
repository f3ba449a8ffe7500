/** Public API of the package: a broker inside another process, and its configuration. */
export { type Broker, type BrokerParts, StartError, startBroker } from './broker.ts';
export { type Config, ConfigError, type ConfigSources, type LogLevel, resolveConfig } from './config.ts';
export type { OwnPartitionOptions } from './deprecated.ts';
export { brokerVersion } from './version.ts';
