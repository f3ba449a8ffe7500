package dev.millrace;

import java.time.Instant;
import java.util.List;

/**
 * The run that a job belongs to.
 *
 * @param id what it was enqueued with, or an empty text. A scheduled run has {@code schedule:} and
 *     the id of its schedule
 * @param enqueuedAt by the clock of the broker
 * @param attempts those that it was given; {@link Job#attempt()} is the number of the present one
 * @param tags its own and those of its caller
 */
public record RunInfo(String id, Instant enqueuedAt, int attempts, List<String> tags) {}
