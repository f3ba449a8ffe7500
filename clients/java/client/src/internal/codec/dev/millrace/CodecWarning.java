package dev.millrace;

import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.LoggerFactory;

/**
 * Warnings of the payload codec about data that it cannot protect, but does not refuse. Each is
 * logged once per process. "Sealed" means encrypted. A "mark" tells {@code millrace sweep}, which
 * deletes unreferenced objects, which cluster uses an object store.
 */
enum CodecWarning {
  PLAIN_NAME(
      "the broker stores an id, key, tag, code or name in plain, and it seems to have a sealed"
          + " value: use an id that is no secret"),
  NO_MARK(
      "the object store has not taken a mark, so a sweep may delete objects that are still"
          + " needed: allow this program to create .cluster-* there"),
  PLAIN_TEXT(
      "a job with sealed values has sent an error or a log line in plain, with only the"
          + " recognized values replaced: use sealTexts to seal such texts"),
  UNCLEAR_SUBJECT(
      "the result of a step in a job for several subjects is sealed for the first: "
          + "return its subject variable with it"),
  ENVELOPE_AS_DATA(
      "variables that are encoded already are sent as data: open them with the codec first");

  private final String message;
  private final AtomicBoolean isLogged = new AtomicBoolean();

  CodecWarning(String message) {
    this.message = message;
  }

  void logOnce() {
    logOnce(null);
  }

  void logOnce(Throwable cause) {
    if (!isLogged.getAndSet(true)) {
      LoggerFactory.getLogger(VariableCodec.class).warn(message, cause);
    }
  }
}
