package dev.millrace;

import java.util.List;

/**
 * The credits of a worker: one for each job that it may hold or request at a time. {@code held} and
 * {@code requested} are never more than {@code max} together, except after {@link #overdraw}. The
 * session locks it.
 */
final class Credits {
  /** How long a stream keeps its last credit while another job type has none, in ms. */
  static final long TURN_MS = 1_000;

  /** Stands for the job type of credits that serve several. */
  private static final int ALL_TASKS = -1;

  /** How jobs of one type come. A job type can use several at a time. */
  enum Route {
    JOB_STREAM,
    PUSH,
    POLL
  }

  /** The credits of one job type on one route. All figures are jobs. */
  static final class Share {
    /** The job type, or {@link #ALL_TASKS} for the pool of a job stream. */
    final int task;

    final Route route;

    /** How many it wants to have requested. */
    int limit;

    int requested;

    /** Credits that it got and has not used in a request. */
    int granted;

    /** Credits that the broker shall return. */
    int reclaimed;

    /** Credits that were reclaimed and did not come back yet. */
    private int returning;

    private long grantedAt;

    /** The pool of its stream, if its jobs use the credits of that; otherwise null. */
    private Share pool;

    /**
     * The window keeps a pooled job type to its own max, with credits that are not those of the
     * worker: the most that the broker keeps (0: there is no window), and those that are unused.
     */
    private int windowMax;

    private int windowOpen;

    /** Of a pool: the shares that use it. After the last one, its credits are free. */
    private int members;

    /** Called when it got credits, or shall return some. It must not block. */
    Runnable onChange = () -> {};

    private Share(int task, Route route) {
      this.task = task;
      this.route = route;
    }

    int takeGranted() {
      var taken = granted;
      granted = 0;
      return taken;
    }

    int takeReclaimed() {
      var taken = reclaimed;
      reclaimed = 0;
      return taken;
    }

    /** Frees its own credits. Those of its pool stay, as they do at the broker. */
    void clear() {
      limit = 0;
      requested = 0;
      granted = 0;
      reclaimed = 0;
      returning = 0;
      windowMax = 0;
      windowOpen = 0;
    }

    /** Frees all requested credits: it wants no more. */
    void reset() {
      clear();
      var left = pool;
      pool = null;
      if (left != null && --left.members == 0) {
        left.reset();
      }
    }

    /** Frees requested credits for which no job will come. */
    void cancel(int jobs) {
      requested -= Math.min(jobs, requested);
      returning = Math.min(returning, requested);
    }

    /** The broker has returned credits that were reclaimed. */
    void returned(int jobs) {
      returning = 0;
      cancel(jobs);
    }
  }

  private final int max;
  private final int[] maxOfTask;
  private final int[] held;
  private final Share[] shares;
  private boolean isClosed;

  /** How often a job type had to wait for a credit. */
  long waits;

  /**
   * Makes the credits.
   *
   * @param maxOfTask the most jobs that each job type may hold
   */
  Credits(int max, List<Integer> maxOfTask) {
    this.max = max;
    this.maxOfTask = maxOfTask.stream().mapToInt(Integer::intValue).toArray();
    this.held = new int[maxOfTask.size()];
    var routes = Route.values();
    var ofTasks = held.length * routes.length;
    var streams = (held.length + Sources.SUBSCRIPTIONS_MAX - 1) / Sources.SUBSCRIPTIONS_MAX;
    this.shares = new Share[ofTasks + streams];
    for (var index = 0; index < shares.length; index++) {
      shares[index] =
          index < ofTasks
              ? new Share(index / routes.length, routes[index % routes.length])
              : new Share(ALL_TASKS, Route.JOB_STREAM);
    }
  }

  /** The credits that the job types on the stream of this one share. */
  Share pool(int task) {
    return shares[held.length * Route.values().length + task / Sources.SUBSCRIPTIONS_MAX];
  }

  /** Whether a job type may hold fewer jobs than the worker. */
  boolean isLimited(int task) {
    return maxOfTask[task] < max;
  }

  /** Lets the jobs of a share use the pool of its stream, where the broker keeps so many. */
  void joinPool(Share share, int creditsMax) {
    if (share.pool == null) {
      share.pool = pool(share.task);
      share.pool.members++;
    }
    share.pool.limit = creditsMax;
    share.windowMax = isLimited(share.task) ? creditsMax : 0;
  }

  Share share(int task, Route route) {
    return shares[task * Route.values().length + route.ordinal()];
  }

  int held(int task) {
    return held[task];
  }

  int maxOf(int task) {
    return maxOfTask[task];
  }

  /** The jobs of this type that may still come. */
  int requested(int task) {
    var sum = 0;
    for (var share : shares) {
      sum += share.task == task ? share.requested : 0;
    }
    return sum;
  }

  /** The jobs that may still come. */
  int allRequested() {
    var sum = 0;
    for (var share : shares) {
      sum += share.requested;
    }
    return sum;
  }

  private int free() {
    var sum = allRequested();
    for (var jobs : held) {
      sum += jobs;
    }
    return max - sum;
  }

  /** Whether there are fewer credits than job types. */
  boolean isScarce() {
    return held.length > max;
  }

  /** Gives out no more credits. */
  void close() {
    isClosed = true;
  }

  /**
   * Turns requested credits into held ones. Returns how many there were: further jobs have come
   * without a credit.
   */
  int receive(Share share, int jobs) {
    var payer = share.pool == null ? share : share.pool;
    var taken = Math.min(jobs, payer.requested);
    payer.cancel(taken);
    share.windowOpen = Math.max(0, share.windowOpen - jobs);
    held[share.task] += taken;
    return taken;
  }

  /** Takes a credit for a job that has lent its own. */
  void overdraw(int task) {
    held[task]++;
  }

  /** Frees the credit of a job that is settled. */
  void release(int task) {
    held[task]--;
  }

  /**
   * Gives the free credits to those that have the fewest unused ones. So a busy type gets most of
   * them, and a quiet one keeps some for its next job. Returns whether a job type has to wait for
   * the turn of another one.
   */
  boolean distribute() {
    if (isClosed) {
      return false;
    }
    var now = System.nanoTime();
    var free = free();
    for (; free > 0; free--) {
      var neediest = neediest();
      if (neediest == null) {
        break;
      }
      neediest.requested++;
      neediest.granted++;
      neediest.grantedAt = now;
    }
    var mustWait = free <= 0 && isAnyWaiting() && reclaim(now);
    for (var share : shares) {
      if (share.windowMax > 0) {
        refillWindow(share);
      }
      if (share.granted + share.reclaimed > 0) {
        share.onChange.run();
      }
    }
    return mustWait;
  }

  private void refillWindow(Share share) {
    var room = Math.min(maxOfTask[share.task] - held[share.task], share.windowMax);
    var jobs = Math.max(0, room - share.windowOpen);
    share.windowOpen += jobs;
    share.granted += jobs;
  }

  private boolean wants(Share share) {
    return share.limit > share.requested
        && (share.task == ALL_TASKS
            || held[share.task] + requested(share.task) < maxOfTask[share.task]);
  }

  private Share neediest() {
    Share neediest = null;
    for (var share : shares) {
      if (share.limit > share.requested
          && (neediest == null
              || share.requested < neediest.requested
              || (share.requested == neediest.requested
                  && share.grantedAt - neediest.grantedAt < 0))
          && wants(share)) {
        neediest = share;
      }
    }
    return neediest;
  }

  private boolean isAnyWaiting() {
    for (var share : shares) {
      if (share.requested == 0 && share.limit > 0 && wants(share)) {
        waits++;
        return true;
      }
    }
    return false;
  }

  /**
   * Takes half of the unused credits of the stream that has most. The last credit of a stream is
   * taken when its turn is over. Returns whether that has to be awaited.
   */
  private boolean reclaim(long now) {
    Share richest = null;
    Share oldest = null;
    for (var share : shares) {
      if (share.returning > 0) {
        return false;
      }
      // A poll cannot return credits.
      if (share.requested == 0 || share.route == Route.POLL) {
        continue;
      }
      if (richest == null || share.requested > richest.requested) {
        richest = share;
      }
      if (oldest == null || share.grantedAt - oldest.grantedAt < 0) {
        oldest = share;
      }
    }
    if (richest == null) {
      return false;
    }
    var giver = richest.requested > 1 ? richest : oldest;
    if (giver.requested == 1 && now - giver.grantedAt < TURN_MS * 1_000_000) {
      return true;
    }
    var jobs = Math.max(1, giver.requested / 2);
    if (giver.route == Route.PUSH) {
      // Its broker knows no credits. A job that comes all the same is given back.
      giver.cancel(jobs);
      return distribute();
    }
    giver.reclaimed += jobs;
    giver.returning = jobs;
    return false;
  }
}
