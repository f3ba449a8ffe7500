package dev.millrace;

import com.fasterxml.jackson.core.type.TypeReference;
import java.util.Map;

/** A message that {@link Job#receive} has taken from the mailbox of its run. */
public final class ReceivedMessage {
  private final Json json;
  private final Map<String, String> members;

  ReceivedMessage(Json json, String value) {
    this.json = json;
    this.members = JsonMembers.of(value);
  }

  /** The name that the sender gave. */
  public String name() {
    return (String) Tree.of(members.get("name"));
  }

  /**
   * Its data as this type, opened by the codec if there is one.
   *
   * @throws JobFailure a permanent one, if the data does not fit
   */
  public <T> T data(Class<T> type) {
    try {
      return json.decode(members.getOrDefault("data", ""), Types.of(type));
    } catch (IllegalArgumentException e) {
      throw JobFailure.permanent(e);
    }
  }

  /** The same for a generic type. */
  public <T> T data(TypeReference<T> type) {
    return data(Types.tokenOf(type));
  }
}
