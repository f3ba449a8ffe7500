package dev.millrace;

import java.time.Duration;

/**
 * A message for process instances.
 *
 * <pre>{@code
 * client.publishMessage(Message.of("paid").correlationKey("order-7").timeToLive(Duration.ofHours(1)));
 * }</pre>
 */
public final class Message {
  final String name;
  String correlationKey = "";
  Duration timeToLive = Duration.ZERO;
  boolean hasTimeToLive;
  String id = "";
  Object variables;

  private Message(String name) {
    this.name = name;
  }

  /**
   * A message with this name in the model. Without a correlation key it can only start instances.
   */
  public static Message of(String name) {
    return new Message(name);
  }

  /** Says which instance gets the message. */
  public Message correlationKey(String correlationKey) {
    this.correlationKey = correlationKey;
    return this;
  }

  /**
   * How long the message is kept when no instance waits for it; zero drops it. Default: if nothing
   * takes it, it is kept for an hour, but only for the runs and instances that are open now. Zeebe
   * drops it.
   */
  public Message timeToLive(Duration timeToLive) {
    this.timeToLive = timeToLive;
    hasTimeToLive = true;
    return this;
  }

  /**
   * While the message is kept, others with this id are refused with {@link
   * ErrorCode#ALREADY_EXISTS}.
   */
  public Message id(String id) {
    this.id = id;
    return this;
  }

  /** Variables for the instance that gets the message. */
  public Message variables(Object variables) {
    this.variables = variables;
    return this;
  }
}
