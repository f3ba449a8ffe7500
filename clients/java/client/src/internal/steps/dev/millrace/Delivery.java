package dev.millrace;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.millrace.contract.gateway.ActivatedJob;
import dev.millrace.contract.v1.JournalState;
import java.util.Base64;

/**
 * What a worker must know of the journal of a job before its handler makes a step.
 *
 * @param isOld the journal has format 0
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
      // The first step reports it.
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

  /** The broker states format 0 only if no settled entry shows it. */
  static boolean isOld(JournalState state) {
    return state.hasEdition() ? state.getEdition() == 0 : hasEntries(state);
  }
}
