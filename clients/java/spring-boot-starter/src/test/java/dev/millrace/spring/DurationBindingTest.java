package dev.millrace.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.File;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.mock.env.MockEnvironment;

/** The durations of properties. */
class DurationBindingTest {
  @Test
  void readsTheSharedCases() throws IOException {
    var cases = new ObjectMapper().readTree(new File("../../../proto/duration-cases.json"));
    for (var one : cases.get("valid").properties()) {
      assertEquals(Duration.ofMillis(one.getValue().asLong()), read(one.getKey()), one.getKey());
    }
    for (var text : cases.get("invalid")) {
      assertThrows(BindException.class, () -> read(text.asText()), text.asText());
    }
  }

  @Test
  void keepsTheFormsOfSpringAndLeavesOtherPropertiesAlone() {
    assertEquals(Duration.ofNanos(5_000), read("5us"));
    assertThrows(BindException.class, () -> bind("shop", "1 hour"));
  }

  private static Duration read(String text) {
    return bind("millrace", text).worker().lease();
  }

  private static MillraceProperties bind(String prefix, String text) {
    var environment = new MockEnvironment().withProperty("lease", text);
    environment.setProperty(prefix + ".worker.lease", "${lease}");
    var handler = new DurationBinding(BindHandler.DEFAULT, environment);
    var target = Bindable.of(MillraceProperties.class);
    return Binder.get(environment).bindOrCreate(prefix, target, handler);
  }
}
