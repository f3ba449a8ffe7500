package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Neither other tasks nor a system that is out of threads stop a task. */
@Timeout(60)
class ThreadsTest {
  @Test
  void aTaskWaitsForAThread() {
    var asked = new AtomicInteger();
    ThreadFactory scarce =
        task -> {
          if (asked.incrementAndGet() < 3) {
            throw new OutOfMemoryError("unable to create native thread");
          }
          return Thread.ofPlatform().daemon().unstarted(task);
        };
    try (var timer = Executors.newSingleThreadScheduledExecutor()) {
      assertEquals(3, CompletableFuture.supplyAsync(asked::get, new Threads(scarce, timer)).join());
    }
  }

  @Test
  void computingTasksLeaveRoomForOthers() throws InterruptedException {
    var threads = new Threads("test", null);
    var tasks = Runtime.getRuntime().availableProcessors() + 1;
    var unbegun = new CountDownLatch(tasks);
    for (var index = 0; index < tasks; index++) {
      threads.execute(
          () -> {
            unbegun.countDown();
            while (unbegun.getCount() > 0) {
              Thread.onSpinWait();
            }
          });
    }
    unbegun.await();
    assertEquals(0, unbegun.getCount());
  }

  @Test
  void tasksBeyondThePlatformThreadsRun() {
    var threads = new Threads("test", null);
    var release = new Semaphore(0);
    for (var index = 0; index < Threads.PLATFORM_THREADS_MAX; index++) {
      threads.execute(release::acquireUninterruptibly);
    }
    assertEquals(7, CompletableFuture.supplyAsync(() -> 7, threads).join());
    release.release(Threads.PLATFORM_THREADS_MAX);
    threads.shutdownNow();
  }
}
