package dev.millrace;

/**
 * What has become of one job of {@link MillraceClient#enqueueAll}.
 *
 * @param run null if it has an error
 * @param error why it was refused or its outcome is unknown; null if it was enqueued
 * @param <O> the type of its result
 */
public record Enqueued<O>(JobRun<O> run, MillraceException error) {}
