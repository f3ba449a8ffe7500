package dev.millrace;

import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Handles the futures that handlers return. It waits for a {@code Future} or {@code
 * CompletionStage}, and unwraps its exception. It also recognizes other "promises", such as
 * publishers, so that they are refused instead of being written as the job's result.
 */
final class Futures {
  /** The deepest nesting of futures that is awaited. A future beyond it fails the job. */
  private static final int NESTED_MAX = 10;

  /**
   * How long asynchronous work that polls {@code job.lost()} gets to stop, in ms. It is just below
   * the time after which the worker abandons a handler.
   */
  private static final long WATCHER_STOP_MS = Run.STOP_MS - 100;

  /** By name, because not all of them are on the class path. */
  private static final Set<String> PROMISES =
      Set.of(
          "java.util.concurrent.Callable",
          "java.util.concurrent.CompletionStage",
          "java.util.concurrent.Flow$Publisher",
          "java.util.concurrent.Future",
          "kotlinx.coroutines.Deferred",
          "org.reactivestreams.Publisher");

  /** Exceptions that only carry another one out of a thread, a proxy or a lambda. */
  private static final Set<String> WRAPPERS =
      Set.of(
          "com.google.common.util.concurrent.UncheckedExecutionException",
          "java.lang.reflect.InvocationTargetException",
          "java.lang.reflect.UndeclaredThrowableException",
          "java.util.concurrent.CompletionException",
          "java.util.concurrent.ExecutionException",
          "java.util.concurrent.StructuredTaskScope$FailedException");

  private Futures() {}

  /** Returns a handler that waits for the future of this one, and throws what that failed with. */
  static JobHandler awaiting(JobHandler handler) {
    return job -> {
      try {
        return resultOf(handler.handle(job), job);
      } catch (Exception e) {
        throw unwrapped(e);
      }
    };
  }

  /** Throws an error, and returns anything else as an exception. */
  static Exception rethrown(Throwable thrown) {
    if (thrown instanceof Error error) {
      throw error;
    }
    return thrown instanceof Exception exception ? exception : new ExecutionException(thrown);
  }

  private static Object resultOf(Object returned, Job job) throws Exception {
    var result = returned;
    for (var depth = 0; depth < NESTED_MAX; depth++) {
      if (result instanceof CompletionStage<?> stage) {
        result = await(futureOf(stage), result, job);
      } else if (result instanceof Future<?> future) {
        result = await(future, result, job);
      } else {
        break;
      }
    }
    return result;
  }

  /** A {@link BpmnError} or {@link JobFailure} also counts when {@code join()} has wrapped it. */
  static Exception unwrapped(Exception thrown) {
    Throwable inner = thrown;
    for (var depth = 0; depth < NESTED_MAX && isWrapper(inner); depth++) {
      inner = inner.getCause();
    }
    return inner instanceof BpmnError || inner instanceof JobFailure || inner instanceof StepFailed
        ? (Exception) inner
        : thrown;
  }

  private static boolean isWrapper(Throwable thrown) {
    var cause = thrown instanceof StepFailed ? null : thrown.getCause();
    // The message of `new RuntimeException(cause)` is the text of its cause.
    return cause != null
        && (WRAPPERS.contains(thrown.getClass().getName())
            || thrown.getClass() == RuntimeException.class
                && cause.toString().equals(thrown.getMessage()));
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

  private static Object await(Future<?> future, Object returned, Job job) throws Exception {
    try {
      return future.get();
    } catch (InterruptedException e) {
      // Cancelling a stage does not interrupt its work, and hides when that has stopped. So if the
      // work polls the job, wait for it first.
      if (returned instanceof CompletionStage && job.isWatched.get()) {
        awaitStop(future);
      }
      cancel(returned);
      throw e;
    } catch (ExecutionException e) {
      throw e.getCause() instanceof Exception cause ? cause : e;
    }
  }

  private static void awaitStop(Future<?> future) {
    try {
      future.get(WATCHER_STOP_MS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException
        | ExecutionException
        | TimeoutException
        | CancellationException ignored) {
      // It was told to stop, so its outcome does not count.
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
    return isOneOf(type, PROMISES);
  }

  /** Whether a type, or one that it extends or implements, has one of these names. */
  static boolean isOneOf(Class<?> type, Set<String> names) {
    return type != null
        && (names.contains(type.getName())
            || isOneOf(type.getSuperclass(), names)
            || Arrays.stream(type.getInterfaces()).anyMatch(one -> isOneOf(one, names)));
  }

  /** Why a promise cannot be written. */
  static String problem(Object promise) {
    return "a "
        + promise.getClass().getName()
        + " is no result yet: wait for it, or return it as a CompletableFuture";
  }
}
