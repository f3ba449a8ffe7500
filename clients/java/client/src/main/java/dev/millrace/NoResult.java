package dev.millrace;

import dev.millrace.contract.v1.GetResultResponse;

/** An instance has no result, because it was cancelled, has failed for good or has an incident. */
public final class NoResult extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final long incidentKey;

  NoResult(GetResultResponse answer) {
    super(
        "expected a result, but instance "
            + answer.getProcessInstanceKey()
            + (answer.hasIncident()
                ? " has an incident: " + answer.getIncident().getErrorMessage()
                : answer.hasFailure() ? " has failed: " + answer.getFailure() : " was cancelled"));
    incidentKey = answer.getIncident().getIncidentKey();
  }

  /** The key of the incident, or 0 if the instance has ended. */
  public long getIncidentKey() {
    return incidentKey;
  }
}
