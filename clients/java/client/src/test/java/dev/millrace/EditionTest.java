package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/** The edition lets the latest call with AFTER or a debounce win. */
class EditionTest {
  @Test
  void sendsADebounceWithAfter() {
    var job = NewJob.of("poll", null).id("a").debounce(Duration.ofSeconds(1));
    assertEquals("IF_EXISTS_AFTER", Edition.E2027.fill(job).request.getIfExists().name());
    assertFalse(Edition.NONE.fill(job).request.hasIfExists());
  }

  @Test
  void marksAfterInACallAndInARow() {
    var job = NewJob.of("poll", null).id("a").ifExists(NewJob.IfExists.AFTER);
    assertTrue(Edition.E2027.fill(job).request.hasDebounceMaxMs());
    assertEquals(2027, Edition.E2027.fill(job).request.getOptions().getEdition());
    assertTrue(OutboxOptions.of(Edition.E2027.fill(job), "").contains("\"edition\":2027"));
    assertFalse(OutboxOptions.of(Edition.NONE.fill(job), "").contains("edition"));
  }
}
