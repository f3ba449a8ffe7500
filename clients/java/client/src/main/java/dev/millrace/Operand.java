package dev.millrace;

import java.util.Objects;
import java.util.concurrent.Callable;

/**
 * A branch of {@link Job#race} that declares whether it is a single durable operation or a function
 * with several. A branch that waits for a message must be an {@code Operand}, because the kind
 * decides whether it consumes the message when it loses. A plain {@code Callable} counts as a
 * function whose label is its index.
 *
 * <pre>{@code
 * job.race(List.of(
 *     Operand.single(() -> job.receive(List.of("stop"), null)),
 *     Operand.function("work", () -> work(job))));
 * }</pre>
 *
 * @param <T> the type of its result
 */
public final class Operand<T> implements Callable<T> {
  /** Null for a single operation. */
  final String label;

  private final Callable<T> code;

  private Operand(String label, Callable<T> code) {
    this.label = label;
    this.code = code;
  }

  /**
   * Code that makes one step, sleep, wait or call. The broker decides the race as that ends, so a
   * wait that loses has taken no message. A second operation is refused.
   */
  public static <T> Operand<T> single(Callable<T> operation) {
    return new Operand<>(null, operation);
  }

  /**
   * Code that makes any number of operations. If it loses, it keeps the effects of those that have
   * ended, including the messages that it has received.
   *
   * @param label names it in the journal; unique in its race, and up to 200 characters
   */
  public static <T> Operand<T> function(String label, Callable<T> code) {
    return new Operand<>(Objects.requireNonNull(label, "expected a label"), code);
  }

  @Override
  public T call() throws Exception {
    return code.call();
  }
}
