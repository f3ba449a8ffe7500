/** What the broker runs of the Kafka package. The build replaces the compiled file with a bundle, so that nobody installs the package. */
export { Admin, Consumer, compressionsAlgorithms, connectionsConnectsChannel, NetworkError, Producer } from '@platformatic/kafka';
