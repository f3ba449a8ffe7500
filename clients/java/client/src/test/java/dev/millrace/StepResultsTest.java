package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.type.TypeReference;
import java.lang.reflect.Type;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class StepResultsTest {
  private static final Json JSON = new Json(Json.defaultMapper());

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
  @JsonSubTypes(@JsonSubTypes.Type(value = Paid.class, name = "paid"))
  sealed interface Payment {}

  record Paid(long cents) implements Payment {}

  sealed interface Shape {}

  record Circle(int radius) implements Shape {}

  record Box<T>(T content) {}

  static class Money {
    public String currency = "EUR";
    long cents;
  }

  private static void assertKept(String text, Object value, Type type) {
    assertEquals(
        new StepResults.Written(text.replace('\'', '"'), null, null),
        StepResults.of(JSON, value, type));
  }

  @Test
  void declaredTypesReadBackEqual() {
    var paid = "{'kind':'paid','cents':5}";
    assertKept(paid, new Paid(5), Payment.class);
    assertKept(
        "[" + paid + "]", List.of(new Paid(5)), new TypeReference<List<Payment>>() {}.getType());
    assertKept(
        "{'content':" + paid + "}",
        new Box<>(new Paid(5)),
        new TypeReference<Box<Payment>>() {}.getType());
    assertKept(
        "{'7':[8]}",
        Map.of(7L, Set.of(8L)),
        new TypeReference<Map<Long, Set<Long>>>() {}.getType());
    assertKept("[{'currency':'EUR'}]", new Money[] {new Money()}, Money[].class);
    assertKept("[1]", new int[] {1}, int[].class);
    assertKept("7", 7L, long.class);
    var time = "2027-03-27T09:00:00+01:00[Europe/Berlin]";
    assertKept("'" + time + "'", ZonedDateTime.parse(time), ZonedDateTime.class);
  }

  @Test
  void whatTheTypeLeavesOpenIsNoted() {
    assertEquals(
        Circle.class.getName(), StepResults.of(JSON, new Circle(1), Shape.class).exactType());
    assertEquals("java.lang.Long", StepResults.of(JSON, Map.of(7L, "a"), Map.class).exactType());
  }

  @Test
  void aChangeIsNamed() {
    var money = new Money();
    money.cents = 5;
    assertEquals(
        "result.cents has another value", StepResults.of(JSON, money, Money.class).change());
    assertEquals(
        "result has other items",
        StepResults.of(JSON, Set.of(UUID.randomUUID()), Set.class).change());
    assertThrows(
        IllegalArgumentException.class,
        () -> StepResults.of(JSON, new Shape[] {new Circle(1)}, Shape[].class));
  }

  static class Customer {
    public int id;
    List<Long> orders = List.of();
  }

  @Test
  void aFieldThatCannotBeComparedIsOnlyAChange() {
    var all = new ArrayList<Long>();
    var customer = new Customer();
    customer.orders = all.subList(0, 0);
    all.add(1L);
    assertEquals(
        "result.orders cannot be compared",
        StepResults.of(JSON, customer, Customer.class).change());
  }
}
