package dev.millrace;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.databind.JsonNode;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Compares a result with its copy after a round trip through JSON, to detect data that JSON would
 * lose. It compares field by field, because many classes have no {@code equals}, or one that looks
 * only at an id.
 */
final class Differences {
  /** What lies deeper counts as equal. */
  private static final int DEPTH_MAX = 100;

  /** Items of a set that are matched one by one, at most. The rest count as equal. */
  private static final int SET_ITEMS_MAX = 100;

  private static final String CHANGED = " has another value";

  /** The objects that enclose the one being compared. A reference back to one is a cycle. */
  private final Set<Object> path = Collections.newSetFromMap(new IdentityHashMap<>());

  private Differences() {}

  /** Describes the first difference, or returns null. It quotes no value, which may be secret. */
  static String between(Object original, Object copy) {
    return at("result", new Differences().of(original, copy));
  }

  private static String at(String place, String difference) {
    return difference == null ? null : place + difference;
  }

  private String of(Object original, Object copy) {
    if (original == copy) { // NOPMD - The very same object.
      return null;
    }
    if (original == null || copy == null) {
      return copy == null ? " is lost" : CHANGED;
    }
    if (path.size() >= DEPTH_MAX || !path.add(original)) {
      return null;
    }
    try {
      return ofContent(original, copy);
    } catch (RuntimeException e) {
      // For example, the lazy collection of an entity may throw when it is read.
      return " cannot be compared";
    } finally {
      path.remove(original);
    }
  }

  private String ofContent(Object original, Object copy) {
    if (original instanceof Map<?, ?> one && copy instanceof Map<?, ?> other) {
      return ofMaps(one, other);
    }
    if (original instanceof Set<?> one && copy instanceof Set<?> other) {
      return ofSets(one, other);
    }
    if (original instanceof Collection<?> one && copy instanceof Collection<?> other) {
      return ofItems(one.toArray(), other.toArray());
    }
    if (original instanceof Object[] one && copy instanceof Object[] other) {
      return ofItems(one, other);
    }
    if (original instanceof Optional<?> one && copy instanceof Optional<?> other) {
      return of(one.orElse(null), other.orElse(null));
    }
    if (isTree(original) && isTree(copy)) {
      return original.toString().equals(copy.toString()) ? null : CHANGED;
    }
    if (original.getClass() != copy.getClass()) {
      return " is a "
          + original.getClass().getName()
          + ", and comes back as a "
          + copy.getClass().getName();
    }
    if (isOpen(original.getClass())) {
      return ofFields(original, copy);
    }
    return Objects.deepEquals(original, copy) || original.toString().equals(copy.toString())
        ? null
        : CHANGED;
  }

  private static boolean isTree(Object value) {
    return value instanceof JsonNode
        || "tools.jackson.databind.node".equals(value.getClass().getPackageName());
  }

  private static boolean isOpen(Class<?> type) {
    var name = type.getPackageName();
    return !name.startsWith("java.")
        && !Enum.class.isAssignableFrom(type)
        && type.getModule().isOpen(name, Differences.class.getModule());
  }

  private String ofItems(Object[] original, Object... copy) {
    if (original.length != copy.length) {
      return " has another size";
    }
    for (var index = 0; index < original.length; index++) {
      var difference = of(original[index], copy[index]);
      if (difference != null) {
        return "[" + index + "]" + difference;
      }
    }
    return null;
  }

  private String ofSets(Set<?> original, Set<?> copy) {
    var items = new HashSet<Object>(copy);
    var isSame =
        original.size() == copy.size()
            && original.stream()
                .filter(item -> !items.contains(item))
                .limit(SET_ITEMS_MAX)
                .allMatch(item -> copy.stream().anyMatch(other -> of(item, other) == null));
    return isSame ? null : " has other items";
  }

  private String ofMaps(Map<?, ?> original, Map<?, ?> copy) {
    var members = new HashMap<Object, Object>(copy);
    for (var member : original.entrySet()) {
      if (member.getValue() != null && !members.containsKey(member.getKey())) {
        return " has other keys";
      }
      var difference = of(member.getValue(), members.get(member.getKey()));
      if (difference != null) {
        return "[*]" + difference;
      }
    }
    return null;
  }

  private String ofFields(Object original, Object copy) {
    for (Class<?> type = original.getClass(); isOpen(type); type = type.getSuperclass()) {
      for (var field : type.getDeclaredFields()) {
        var isState =
            (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0
                && !field.isSynthetic()
                && !field.isAnnotationPresent(JsonIgnore.class);
        try {
          var difference =
              isState && field.trySetAccessible() ? of(field.get(original), field.get(copy)) : null;
          if (difference != null) {
            return "." + field.getName() + difference;
          }
        } catch (IllegalAccessException e) {
          throw new IllegalStateException(e);
        }
      }
    }
    return null;
  }
}
