package dev.millrace;

import dev.millrace.contract.v1.CreateProcessInstanceRequest;
import dev.millrace.contract.v1.GetResultRequest;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Spliterator;
import java.util.StringJoiner;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * What the generated package {@code dev.millrace.api} needs of a client. It is not for
 * applications.
 *
 * @hidden
 */
public final class ApiCalls {
  private final MillraceClient client;
  private final String tenantId;
  private final Json json;
  private final String[] keys;

  ApiCalls(MillraceClient client, String tenantId, Json json, String... keys) {
    this.client = client;
    this.tenantId = tenantId;
    this.json = json;
    this.keys = keys.clone();
  }

  /** For a message that may name a tenant of its own. */
  public ApiCalls forTenant(String own) {
    return own == null || own.isEmpty()
        ? this
        : new ApiCalls(client, own, json.forTenant(own), keys);
  }

  /** Adds texts, or lists of texts, that go with the variables in plain. The codec checks them. */
  public ApiCalls withKeys(Object... more) {
    var texts =
        Stream.of(more)
            .flatMap(key -> key instanceof List<?> list ? list.stream() : Stream.of(key));
    return new ApiCalls(
        client, tenantId, json, Stream.concat(Stream.of(keys), texts).toArray(String[]::new));
  }

  public Optional<String> tenant() {
    return tenantId.isEmpty() ? Optional.empty() : Optional.of(tenantId);
  }

  /** Keeps an empty list from widening a bulk call. {@code name} is null if there is none. */
  public static void checkList(String name) {
    if (name != null) {
      throw invalid(
          "at least one value in "
              + name
              + ", but it is empty, which matches every run. Skip the call, or leave the condition out");
    }
  }

  public <Q, A> A send(MethodDescriptor<Q, A> method, Q request) {
    return client.call(method, request);
  }

  /** Sends a call that the gateway may hold for {@code waitMs}. */
  public <Q, A> A await(MethodDescriptor<Q, A> method, Q request, long waitMs) {
    if (request instanceof CreateProcessInstanceRequest start && !start.getAwaitResult()) {
      return send(method, request);
    }
    var limit = client.timeout.plusMillis(waitMs);
    // This one is answered at the end of its wait, so a missed deadline is a fault that may pass.
    return request instanceof GetResultRequest
        ? client.streams.call(method, request, limit, true)
        : client.streams.await(method, request, limit, Repeatable.test(method, request));
  }

  /** The responses of a stream. {@code behind} makes the request that continues after one. */
  public <Q, A> Stream<A> resumed(MethodDescriptor<Q, A> method, Q request, Function<A, Q> behind) {
    var responses = new ResumedStream<>(client.streams, method, request, behind);
    return StreamSupport.stream(responses, false).onClose(responses::close);
  }

  /** No page is fetched before it is needed. */
  public static <P> Stream<P> pages(
      String firstToken, Function<String, P> fetch, Function<P, String> nextToken) {
    UnaryOperator<P> next =
        page -> nextToken.apply(page).isEmpty() ? null : fetch.apply(nextToken.apply(page));
    return StreamSupport.stream(
        () -> Stream.iterate(fetch.apply(firstToken), Objects::nonNull, next).spliterator(),
        Spliterator.ORDERED,
        false);
  }

  public Payload readJson(String text) {
    return Payload.received(text, false, json);
  }

  public Payload readVariables(String text) {
    return Payload.received(text, true, json);
  }

  public String writeJson(Payload value) {
    try {
      return value.text == null ? json.writeValue(value.given) : value.text;
    } catch (IllegalArgumentException e) {
      throw new MillraceException(ErrorCode.INVALID_ARGUMENT, "", e.getMessage(), e);
    }
  }

  public String writeVariables(Payload value) {
    // What has come without envelopes may still have to be sealed.
    if (value.text != null && !json.hasCodec()) {
      return value.text;
    }
    return json.writeForCall(value.as(Object.class), true, keys);
  }

  /** For a field of 32 bits. */
  public static int shortMillis(Duration duration) {
    if (duration.abs().compareTo(Duration.ofMillis(Integer.MAX_VALUE)) > 0) {
      throw invalid("a duration of at most 24 days, but got " + duration);
    }
    return (int) duration.toMillis();
  }

  public static void require(Object value, String name) {
    if (value == null) {
      throw invalid(name + ", but it is not set");
    }
  }

  public static MillraceException invalid(String expected) {
    return new MillraceException(ErrorCode.INVALID_ARGUMENT, "", "expected " + expected, null);
  }

  /** The text of a message, without the fields that are absent. Spaces divide the names. */
  public static String describe(String type, String names, Object... values) {
    var text = new StringJoiner(", ", type + "[", "]");
    var each = names.split(" ");
    for (var index = 0; index < values.length; index++) {
      if (values[index] != null) {
        text.add(each[index] + "=" + values[index]);
      }
    }
    return text.toString();
  }
}
