package dev.millrace;

import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;

/** A promise of a result is not the result: it is awaited, or refused. */
final class Futures {
  /** How often a future that gives a future is awaited. What is left then fails the job. */
  private static final int NESTED_MAX = 10;

  /** By name, because not all of them are on the class path. */
  private static final Set<String> PROMISES =
      Set.of(
          "java.util.concurrent.Callable",
          "java.util.concurrent.CompletionStage",
          "java.util.concurrent.Flow$Publisher",
          "java.util.concurrent.Future",
          "org.reactivestreams.Publisher");

  private Futures() {}

  /** Returns a handler that waits for the future of this one, and throws what that failed with. */
  static JobHandler awaiting(JobHandler handler) {
    return job -> {
      var result = handler.handle(job);
      for (var depth = 0; depth < NESTED_MAX; depth++) {
        if (result instanceof CompletionStage<?> stage) {
          result = await(futureOf(stage), result);
        } else if (result instanceof Future<?> future) {
          result = await(future, result);
        } else {
          break;
        }
      }
      return result;
    };
  }

  /** Not every stage supports {@code toCompletableFuture} or {@code get}. */
  private static Future<Object> futureOf(CompletionStage<?> stage) {
    var future = new CompletableFuture<Object>();
    stage.whenComplete(
        (value, problem) -> {
          if (problem == null) {
            future.complete(value);
          } else {
            future.completeExceptionally(problem);
          }
        });
    return future;
  }

  private static Object await(Future<?> future, Object returned) throws Exception {
    try {
      return future.get();
    } catch (InterruptedException e) {
      cancel(returned);
      throw e;
    } catch (ExecutionException e) {
      throw e.getCause() instanceof Exception cause ? cause : e;
    }
  }

  private static void cancel(Object returned) {
    try {
      if (returned instanceof Future<?> future) {
        future.cancel(true);
      }
    } catch (UnsupportedOperationException ignored) {
      // A minimal stage cannot be cancelled. Its result is not used.
    }
  }

  /** Whether values of this type stand for work that is not done yet. */
  static boolean isPromise(Class<?> type) {
    return type != null
        && (PROMISES.contains(type.getName())
            || isPromise(type.getSuperclass())
            || Arrays.stream(type.getInterfaces()).anyMatch(Futures::isPromise));
  }

  /** Why a promise cannot be written. */
  static String problem(Object promise) {
    return "a "
        + promise.getClass().getName()
        + " is no result yet: wait for it, or return it as a CompletableFuture";
  }
}
