package dev.millrace;

import dev.millrace.contract.v1.EntryFailure;
import java.lang.reflect.Constructor;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Gives a replay the class of a failure's cause, so that {@code instanceof} decides as it did at
 * first.
 */
final class Causes {
  private Causes() {}

  /** Whether an exception of this class holds nothing but a message. */
  static boolean canRebuild(Class<?> type) {
    return constructorOf(type).isPresent();
  }

  /** Null if the journal does not name the class, or it cannot be made. */
  static Exception rebuilt(Journal journal, EntryFailure failure, ClassLoader loader) {
    var name = journal.note(EntryNames.causeNote(failure.getType()));
    if (name == null) {
      return null;
    }
    try {
      var constructor =
          constructorOf(Class.forName(name, false, loader)).orElseThrow(NoSuchMethodException::new);
      var message = failure.getMessage().replace(name + ": ", "");
      return (Exception)
          (constructor.getParameterCount() == 0
              ? constructor.newInstance()
              : constructor.newInstance(message));
    } catch (ReflectiveOperationException e) {
      return null;
    }
  }

  private static Optional<Constructor<?>> constructorOf(Class<?> type) {
    if (!Exception.class.isAssignableFrom(type) || hasFields(type)) {
      return Optional.empty();
    }
    return Arrays.stream(type.getDeclaredConstructors())
        .filter(
            one ->
                one.getParameterCount() == 0
                    || List.of(one.getParameterTypes()).equals(List.of(String.class)))
        .filter(Constructor::trySetAccessible)
        .max(Comparator.comparingInt(Constructor::getParameterCount));
  }

  private static boolean hasFields(Class<?> type) {
    return type != Exception.class
        && (hasFields(type.getSuperclass())
            || Arrays.stream(type.getDeclaredFields())
                .anyMatch(field -> !Modifier.isStatic(field.getModifiers())));
  }
}
