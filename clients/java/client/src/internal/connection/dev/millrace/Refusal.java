package dev.millrace;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.ErrorInfo;
import io.grpc.protobuf.StatusProto;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The machine-readable reason of a failed call, and how long to wait before a retry. Millrace sends
 * both in the status details. For Zeebe and gRPC itself they are derived from the error message,
 * which no other class parses.
 */
record Refusal(String reason, Duration retryAfter) {
  private static final Refusal NONE = new Refusal("", Duration.ZERO);
  private static final String MESSAGE_TOO_LARGE = "MESSAGE_TOO_LARGE";

  // The texts of Zeebe and of gRPC, which have no typed reason.
  private static final Pattern TOO_LARGE =
      Pattern.compile(
          "larger than max|exceeds maximum|message (size|length)|refused for its size",
          Pattern.CASE_INSENSITIVE);
  private static final Pattern RETRY_AFTER = Pattern.compile("retry after (\\d{1,9}) ms");

  static Refusal of(ErrorCode code, String text, Throwable cause) {
    return ofDetails(cause).orElseGet(() -> ofText(code, text));
  }

  /** A message that is too large has the status code of back pressure, but no retry can succeed. */
  boolean isTooLarge() {
    return MESSAGE_TOO_LARGE.equals(reason);
  }

  private static Optional<Refusal> ofDetails(Throwable cause) {
    try {
      var status = cause == null ? null : StatusProto.fromThrowable(cause);
      if (status == null) {
        return Optional.empty();
      }
      for (var detail : status.getDetailsList()) {
        var info = detail.is(ErrorInfo.class) ? detail.unpack(ErrorInfo.class) : null;
        if (info != null && "millrace.dev".equals(info.getDomain())) {
          var wait = info.getMetadataOrDefault("retryAfterMs", "0");
          return Optional.of(new Refusal(info.getReason(), millis(wait)));
        }
      }
      return Optional.empty();
    } catch (InvalidProtocolBufferException | IllegalArgumentException unreadable) {
      return Optional.empty();
    }
  }

  private static Refusal ofText(ErrorCode code, String text) {
    if (code != ErrorCode.RESOURCE_EXHAUSTED) {
      return NONE;
    }
    var found = RETRY_AFTER.matcher(text);
    if (found.find()) {
      return new Refusal("RATE_LIMITED", millis(found.group(1)));
    }
    return TOO_LARGE.matcher(text).find() ? new Refusal(MESSAGE_TOO_LARGE, Duration.ZERO) : NONE;
  }

  private static Duration millis(String number) {
    return Duration.ofMillis(Long.parseLong(number));
  }
}
