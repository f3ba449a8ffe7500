package dev.millrace;

/**
 * An enqueued job.
 *
 * @param key the key of its process instance
 * @param isRepeated whether another call with its id has started it
 * @param resultType what its result is read as; for a generic type, the class of its {@code
 *     TypeReference}
 * @param <O> the type of its result
 */
public record JobRun<O>(long key, boolean isRepeated, Class<O> resultType) {}
