package dev.millrace;

import java.util.StringJoiner;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.slf4j.helpers.NOPLoggerFactory;
import org.slf4j.spi.DefaultLoggingEventBuilder;
import org.slf4j.spi.LoggingEventAware;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * A line of the worker's log. Its fields are also in its text, because the usual layouts drop
 * key-value pairs.
 */
final class LogLine {
  private LoggingEventBuilder event;
  private final StringJoiner fields = new StringJoiner(", ", " (", ")");

  /** Whether to append the fields. SLF4J does so itself for a provider without key-value pairs. */
  private final boolean needsFields;

  LogLine(Logger logger, Level level, String code) {
    event = logger.atLevel(level);
    needsFields =
        logger instanceof LoggingEventAware || !(event instanceof DefaultLoggingEventBuilder);
    addKeyValue("code", code);
  }

  LogLine addKeyValue(String name, Object value) {
    event = event.addKeyValue(name, value);
    fields.add(name + "=" + value);
    return this;
  }

  LogLine setCause(Throwable cause) {
    event = event.setCause(cause);
    return this;
  }

  /** Logs the line, and prints it to stderr if the program has no SLF4J provider. */
  void logOrPrint(String message) {
    log(message);
    if (LoggerFactory.getILoggerFactory() instanceof NOPLoggerFactory) {
      System.err.println(message + fields); // NOPMD - There is no logger.
    }
  }

  void log(String message) {
    try {
      event.log(needsFields ? message + fields : message);
    } catch (RuntimeException | StackOverflowError ignored) {
      // The provider has failed, or the cause cannot be printed. The job must still be reported.
    }
  }
}
