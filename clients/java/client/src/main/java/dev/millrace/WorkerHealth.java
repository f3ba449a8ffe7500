package dev.millrace;

/**
 * The answer to a readiness probe.
 *
 * @param isReady the worker runs, and the cluster serves every job type that is not paused
 * @param problem why it is not ready; empty if it is
 */
public record WorkerHealth(boolean isReady, String problem) {}
