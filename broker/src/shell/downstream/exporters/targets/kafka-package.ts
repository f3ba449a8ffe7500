/** What the broker runs of the Kafka package. The build replaces the compiled file with a bundle, so that nobody installs the package. */
/** @public The test of the packed broker checks that the bundle's Snappy works. */
export { compressionsAlgorithms } from '@platformatic/kafka';
export { Admin, Consumer, connectionsConnectsChannel, NetworkError, Producer } from '@platformatic/kafka';
