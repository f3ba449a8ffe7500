/** What the broker runs of the Kafka package. The build replaces the compiled file with a bundle, so that nobody installs the package. */

/** @public The test of the packed broker uses `compressionsAlgorithms`, to check the bundle's Snappy. */
export { Admin, Consumer, compressionsAlgorithms, connectionsConnectsChannel, NetworkError, Producer } from '@platformatic/kafka';
