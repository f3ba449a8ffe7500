package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.DoubleAdder;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.json.JsonMapper;

/** With any mapper, no number appears from nothing, and none turns into a string. */
class PrimitivesTest {
  record Order(double total) {}

  record Approval(boolean approved) {}

  record Basket(Order first, double total) {}

  static class Invoice {
    public int copies = 3;
    private long cents;

    public long getCents() {
      return cents;
    }

    public void setCents(long cents) {
      this.cents = cents;
    }
  }

  static class Letter {
    @JsonUnwrapped(prefix = "invoice_")
    public Invoice invoice;
  }

  @JsonDeserialize(builder = Parcel.Builder.class)
  record Parcel(int grams, int labels) {
    static class Builder {
      @JsonProperty int grams;
      @JsonProperty int labels = 1;

      Parcel build() {
        return new Parcel(grams, labels);
      }
    }
  }

  record Declared(
      Integer boxed,
      int attempts,
      @JsonAlias("sum") int total,
      @JsonSetter(nulls = Nulls.AS_EMPTY) int page,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean urgent,
      @JsonProperty(access = JsonProperty.Access.READ_ONLY) long id,
      @JsonIgnore int cache) {
    Declared {
      attempts = Math.max(1, attempts);
    }
  }

  static Stream<Json> mappers() {
    return Stream.of(
        new Json(Json.defaultMapper()),
        new Json(new ObjectMapper()),
        new Json(Jackson3Mapping.of(JsonMapper.shared()), (VariableCodec) null));
  }

  private static void assertRefused(Json json, String text, Class<?> type, String part) {
    var refusal = assertThrows(IllegalArgumentException.class, () -> json.read(text, type), text);
    assertTrue(refusal.getMessage().contains(part), refusal.getMessage());
  }

  @ParameterizedTest
  @MethodSource("mappers")
  void aMissingOrNullPrimitiveIsRefused(Json json) {
    assertRefused(json, "{}", Order.class, "'total' is missing");
    assertRefused(json, "{\"total\":null}", Order.class, "'total' is null");
    assertRefused(json, "{\"total\":\"\"}", Order.class, "at total");
    assertRefused(json, "{}", Approval.class, "'approved' is missing");
    assertRefused(json, "{\"first\":{\"total\":0}}", Basket.class, "'total' is missing");
    assertRefused(json, "{\"total\":0,\"first\":{}}", Basket.class, "at first: 'total'");
    assertRefused(json, "{}", Invoice.class, "'cents' is missing");
    assertRefused(json, "{\"cents\":null}", Invoice.class, "'cents' is null");
    assertRefused(json, "{}", Letter.class, "'invoice_cents' is missing");
    assertRefused(json, "{}", Parcel.class, "'grams' is missing");
    assertRefused(json, "[1,null]", long[].class, "null");
  }

  @ParameterizedTest
  @MethodSource("mappers")
  void zerosAndDeclaredDefaultsPass(Json json) {
    assertEquals(new Order(0), json.read("{\"total\":0}", Order.class));
    assertEquals(3, json.<Invoice>read("{\"cents\":0}", Invoice.class).copies);
    assertEquals(3, json.<Letter>read("{\"invoice_cents\":0}", Letter.class).invoice.copies);
    assertEquals(new Parcel(0, 1), json.read("{\"grams\":0}", Parcel.class));
    var declared = new Declared(null, 1, 0, 0, false, 0, 0);
    assertEquals(declared, json.read("{\"sum\":0}", Declared.class));
    assertEquals(declared, json.read("{\"sum\":0,\"page\":null,\"boxed\":null}", Declared.class));
  }

  @ParameterizedTest
  @MethodSource("mappers")
  void numbersThatAreNotFiniteAreNotWritten(Json json) {
    var sum = new DoubleAdder();
    sum.add(Double.NaN);
    var tree = new ObjectMapper().createObjectNode().put("ratio", Double.NaN);
    for (var value :
        List.of(
            Double.NaN,
            Float.POSITIVE_INFINITY,
            new Order(Double.NEGATIVE_INFINITY),
            new double[] {1, Double.NaN},
            new float[] {Float.NaN},
            sum,
            tree)) {
      var refusal =
          assertThrows(IllegalArgumentException.class, () -> json.write(Map.of("value", value)));
      assertTrue(refusal.getMessage().contains("JSON has no number"), refusal.getMessage());
    }
    assertEquals("{\"value\":[0.5]}", json.write(Map.of("value", new double[] {0.5})));
  }
}
