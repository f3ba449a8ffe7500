/** Public API of the package: a broker inside another process, and its configuration. */
export { type Broker, type BrokerParts, type FleetProxy, StartError, startBroker, startProxy } from './app/broker.ts';
export { type Config, ConfigError, type ConfigSources, type LogLevel, resolveConfig } from './app/config/config.ts';
export { brokerVersion } from './shell/platform/version.ts';
