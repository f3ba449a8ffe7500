package dev.millrace;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;

/**
 * The rule for a primitive property that the JSON lacks, with any version of Jackson: its class
 * must give it a value other than 0 or false, or declare that it may be left out.
 */
final class Primitives {
  private Primitives() {}

  /** Whether a property has the value that it has before any assignment. */
  static boolean isUnset(Object value) {
    return switch (value) {
      case Number number -> number.doubleValue() == 0;
      case Boolean flag -> !flag;
      case Character letter -> letter == 0;
      case null, default -> false;
    };
  }

  /** Whether its writer leaves out 0 and false, so that absence stands for them. */
  static boolean omitsDefault(JsonInclude.Value inclusion) {
    return inclusion != null && inclusion.getValueInclusion() == Include.NON_DEFAULT;
  }

  static String problem(String name, Class<?> type, String state) {
    var subject = name == null ? "the value" : "'" + name + "'";
    return "%s is %s, which the type %s cannot hold: send a value, or use a wrapper type such as Integer"
        .formatted(subject, state, type.getName());
  }
}
