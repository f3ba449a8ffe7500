package dev.millrace;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.millrace.contract.gateway.ActivatedJob;
import dev.millrace.contract.v1.JournalState;
import java.util.Base64;

/** What a worker must know of the journal of a job before its handler makes a step. */
record Delivery(Edition edition, boolean hasEntries, boolean isUndoing) {
  static Delivery of(ActivatedJob wire, Session session) {
    var own = session.options.journalEdition();
    if (!wire.getCustomHeaders().contains(Journal.HEADER)) {
      return new Delivery(own, false, false);
    }
    try {
      var state = stateOf(wire, session.client.json);
      return new Delivery(editionOf(wire, state, own), hasEntries(state), state.getUndoing());
    } catch (IllegalArgumentException e) {
      // The first step reports it.
      return new Delivery(own, true, false);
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

  /** A journal without an entry gets the edition of the worker. */
  static Edition editionOf(ActivatedJob wire, JournalState state, Edition own) {
    if (state.hasEdition()) {
      return state.getEdition() == 0 ? Edition.NONE : Edition.E2027;
    }
    // Below feature level 5, the header itself is the only sign of an open sleep or wait.
    var hasOpen = wire.getCustomHeaders().contains(Journal.HEADER) && state.getParkDelayMs() == 0;
    return hasEntries(state) || hasOpen ? Edition.NONE : own;
  }
}
