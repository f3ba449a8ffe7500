import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.camunda.feel.api.EvaluationResult;
import org.camunda.feel.api.FeelEngineApi;
import org.camunda.feel.api.FeelEngineBuilder;
import org.camunda.feel.api.ParseResult;
import org.camunda.feel.syntaxtree.*;
import org.camunda.feel.valuemapper.JavaCustomValueMapper;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Evaluates expressions with the FEEL engine. Each line of standard input is a query as JSON:
 * {"of": EXPRESSION, "variables": {..}}, with "input" for unary tests. Each line of standard output
 * is its answer as a JSON text: the value in the notation of value-text.ts, or "not accepted" or
 * "not evaluated". The first query has the clock: {"nowMs": .., "zone": ..}.
 */
public final class FeelAnswers {
  /** Time that one expression may take, in seconds; it counts as not evaluated afterwards. */
  private static final int EVALUATION_SECONDS_MAX = 5;

  private static final ObjectMapper JSON = new ObjectMapper();

  public static void main(String[] arguments) throws Exception {
    BufferedReader queries = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    PrintStream answers = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    JsonNode clock = JSON.readTree(queries.readLine());
    ZonedDateTime now = Instant.ofEpochMilli(clock.get("nowMs").asLong()).atZone(ZoneId.of(clock.get("zone").asText()));
    FeelEngineApi engine = FeelEngineBuilder.forJava().withClock(() -> now).withCustomValueMapper(new Texts()).build();
    // Threads with a large stack, and daemons: an expression that never ends must not keep the program.
    ExecutorService threads = Executors.newCachedThreadPool(work -> {
      Thread thread = new Thread(null, work, "evaluation", 64L << 20);
      thread.setDaemon(true);
      return thread;
    });
    for (String line = queries.readLine(); line != null; line = queries.readLine()) {
      JsonNode query = JSON.readTree(line);
      Future<String> answer = threads.submit(() -> answer(engine, query));
      answers.println(JSON.writeValueAsString(await(answer)));
    }
  }

  private static String await(Future<String> answer) throws InterruptedException {
    try {
      return answer.get(EVALUATION_SECONDS_MAX, TimeUnit.SECONDS);
    } catch (TimeoutException | ExecutionException failure) {
      answer.cancel(true);
      return "not evaluated";
    }
  }

  private static String answer(FeelEngineApi engine, JsonNode query) {
    String text = query.get("of").asText();
    boolean isTest = query.has("input");
    ParseResult parsed = isTest ? engine.parseUnaryTests(text) : engine.parseExpression(text);
    if (parsed.isFailure()) return "not accepted";
    @SuppressWarnings("unchecked")
    Map<String, Object> variables = JSON.convertValue(query.get("variables"), Map.class);
    EvaluationResult result =
        isTest
            ? engine.evaluateWithInput(parsed.parsedExpression(), JSON.convertValue(query.get("input"), Object.class), variables)
            : engine.evaluate(parsed.parsedExpression(), variables);
    return result.isSuccess() ? textOf(result.result()) : "not evaluated";
  }

  /** The text of a result whose single values are texts already. */
  private static String textOf(Object value) {
    if (value instanceof scala.collection.Map<?, ?> map) {
      Map<String, String> entries = new TreeMap<>();
      CollectionConverters.asJava(map).forEach((name, entry) -> entries.put(quoted((String) name), textOf(entry)));
      return "{" + String.join(", ", entries.entrySet().stream().map(entry -> entry.getKey() + ": " + entry.getValue()).toList()) + "}";
    }
    if (value instanceof scala.collection.Seq<?> list) {
      return "[" + String.join(", ", CollectionConverters.asJava(list).stream().map(FeelAnswers::textOf).toList()) + "]";
    }
    return String.valueOf(value);
  }

  private static String quoted(String text) {
    try {
      return JSON.writeValueAsString(text);
    } catch (Exception failure) {
      throw new IllegalStateException(failure);
    }
  }

  /** Turns each single value into its text; lists and contexts stay. */
  private static final class Texts extends JavaCustomValueMapper {
    @Override
    public Optional<Val> toValue(Object value, Function<Object, Val> inner) {
      return Optional.empty();
    }

    @Override
    public Optional<Object> unpackValue(Val value, Function<Val, Object> inner) {
      return Optional.ofNullable(scalar(value));
    }
  }

  private static String scalar(Val value) {
    if (value == ValNull$.MODULE$ || value instanceof ValError) return "null";
    if (value instanceof ValBoolean truth) return String.valueOf(truth.value());
    if (value instanceof ValNumber number) return number.value().bigDecimal().toString();
    if (value instanceof ValString text) return quoted(text.value());
    if (value instanceof ValDate date) return "date " + date.value();
    if (value instanceof ValLocalTime time) return "time " + clock(time.value());
    if (value instanceof ValTime time) {
      ZonedTime zoned = time.value();
      String zone = zoned.zone().isDefined() ? name(zoned.zone().get()) : "";
      return "time " + clock(zoned.time()) + " " + zoned.offset().getTotalSeconds() + zone;
    }
    if (value instanceof ValLocalDateTime time) return "date-time " + time.value().toLocalDate() + " " + clock(time.value().toLocalTime());
    if (value instanceof ValDateTime time) {
      ZonedDateTime zoned = time.value();
      return "date-time " + zoned.toLocalDate() + " " + clock(zoned.toLocalTime()) + " " + zoned.getOffset().getTotalSeconds() + name(zoned.getZone());
    }
    if (value instanceof ValDayTimeDuration duration) return "seconds " + duration.value().getSeconds() + " " + duration.value().getNano();
    if (value instanceof ValYearMonthDuration duration) return "months " + duration.value().toTotalMonths();
    if (value instanceof ValFunction function) return "function " + function.params().size();
    if (value instanceof ValRange range) {
      return "range " + (range.start().isClosed() ? "[" : "(") + side(range.start()) + ".." + side(range.end()) + (range.end().isClosed() ? "]" : ")");
    }
    return null;
  }

  private static String side(RangeBoundary boundary) {
    return scalar(boundary.value());
  }

  private static String clock(LocalTime time) {
    return time.toSecondOfDay() + "." + String.format("%09d", time.getNano());
  }

  private static String name(ZoneId zone) {
    return zone instanceof ZoneOffset ? "" : " " + zone.getId();
  }
}
