package dev.millrace;

import dev.millrace.api.ResultState;
import dev.millrace.contract.v1.GetResultResponse;
import java.util.Optional;

/** An instance has no result, because it was cancelled, has failed for good or has an incident. */
public final class NoResult extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final long incidentKey;
  private final String failure;

  NoResult(GetResultResponse answer) {
    super(
        "expected a result, but instance "
            + answer.getProcessInstanceKey()
            + (answer.hasIncident()
                ? " has an incident: " + answer.getIncident().getErrorMessage()
                : answer.hasFailure() ? " has failed: " + answer.getFailure() : " was cancelled"));
    incidentKey = answer.getIncident().getIncidentKey();
    failure = answer.hasFailure() ? answer.getFailure() : null;
  }

  /** Which of the three it is: {@code CANCELED}, {@code FAILED} or {@code INCIDENT}. */
  public ResultState getState() {
    if (incidentKey != 0) {
      return ResultState.INCIDENT;
    }
    return failure == null ? ResultState.CANCELED : ResultState.FAILED;
  }

  /** The last error of a run that has ended as failed. It is empty in the other states. */
  public Optional<String> getFailure() {
    return Optional.ofNullable(failure);
  }

  /** The key of the incident, or 0 if the instance has ended. */
  public long getIncidentKey() {
    return incidentKey;
  }
}
