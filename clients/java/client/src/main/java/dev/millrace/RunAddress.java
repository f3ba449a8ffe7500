package dev.millrace;

import dev.millrace.contract.v1.RunRef;

/** Names a run: an enqueued, scheduled or called job. It is immutable. */
public final class RunAddress {
  final RunRef wire;

  private RunAddress(RunRef.Builder wire) {
    this.wire = wire.build();
  }

  /** The run with this {@linkplain JobRun#key key}. */
  public static RunAddress of(long key) {
    return new RunAddress(RunRef.newBuilder().setKey(key));
  }

  /**
   * The newest run of a job type with this {@linkplain NewJob#id id}, in the tenant of the client.
   */
  public static RunAddress of(String type, String id) {
    return new RunAddress(RunRef.newBuilder().setType(type).setId(id));
  }
}
