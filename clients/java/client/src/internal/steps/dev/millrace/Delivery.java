package dev.millrace;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.millrace.contract.gateway.ActivatedJob;
import dev.millrace.contract.v1.JournalState;
import java.util.Base64;

/**
 * What a worker must know of a job's journal before the handler starts. The journal is the broker's
 * record of the handler's durable steps, sleeps, waits and calls, and comes in a header of the job.
 *
 * @param isOld an earlier SDK release has begun the journal, in format 0, whose rules differ
 */
record Delivery(boolean isOld, boolean hasEntries, boolean isUndoing) {
  static Delivery of(ActivatedJob wire, Json json) {
    if (!wire.getCustomHeaders().contains(Journal.HEADER)) {
      return new Delivery(false, false, false);
    }
    try {
      var state = stateOf(wire, json);
      return new Delivery(isOld(state), hasEntries(state), state.getUndoing());
    } catch (IllegalArgumentException e) {
      // The header cannot be read. The handler's first step reports that.
      return new Delivery(false, true, false);
    }
  }

  static JournalState stateOf(ActivatedJob wire, Json json) {
    try {
      var header = Job.header(wire, json, Journal.HEADER);
      return JournalState.parseFrom(Base64.getDecoder().decode(header));
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException("expected a journal that can be read", e);
    }
  }

  static boolean hasEntries(JournalState state) {
    return state.getSettledCount() + state.getOpen().getEntriesCount() > 0;
  }

  /**
   * The field {@code edition} is the format. A journal with entries but without that field has
   * format 0.
   */
  static boolean isOld(JournalState state) {
    return state.hasEdition() ? state.getEdition() == 0 : hasEntries(state);
  }
}
