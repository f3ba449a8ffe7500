package dev.millrace;

import dev.millrace.contract.v1.LogLevel;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.slf4j.event.Level;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.helpers.MessageFormatter;

/** The logger of a handler. It writes to SLF4J, and from the level info on to the job's log. */
final class JobLog extends LegacyAbstractLogger {
  private static final long serialVersionUID = 1;
  private static final Logger LOG = LoggerFactory.getLogger(Job.class);

  private final transient Job job;

  JobLog(Job job) {
    super();
    this.job = job;
    this.name = LOG.getName();
  }

  @Override
  public boolean isTraceEnabled() {
    return LOG.isTraceEnabled();
  }

  @Override
  public boolean isDebugEnabled() {
    return LOG.isDebugEnabled();
  }

  @Override
  public boolean isInfoEnabled() {
    return true;
  }

  @Override
  public boolean isWarnEnabled() {
    return true;
  }

  @Override
  public boolean isErrorEnabled() {
    return true;
  }

  @Override
  protected String getFullyQualifiedCallerName() {
    return null;
  }

  @Override
  protected void handleNormalizedLoggingCall(
      Level level, Marker marker, String pattern, Object[] arguments, Throwable error) {
    var message = MessageFormatter.basicArrayFormat(pattern, arguments);
    var line = LOG.atLevel(level).addKeyValue("type", job.type()).addKeyValue("jobKey", job.key());
    (marker == null ? line : line.addMarker(marker)).setCause(error).log(message);
    var sent =
        switch (level) {
          case ERROR -> LogLevel.LOG_LEVEL_ERROR;
          case WARN -> LogLevel.LOG_LEVEL_WARN;
          case INFO -> LogLevel.LOG_LEVEL_INFO;
          case DEBUG, TRACE -> null;
        };
    if (sent != null) {
      job.sendLine(sent, error == null ? message : message + " error=" + JobFailure.textOf(error));
    }
  }
}
