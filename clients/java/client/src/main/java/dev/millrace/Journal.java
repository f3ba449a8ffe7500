package dev.millrace;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.millrace.contract.gateway.ActivatedJob;
import dev.millrace.contract.v1.JournalEntry;
import dev.millrace.contract.v1.JournalGrpc;
import dev.millrace.contract.v1.JournalState;
import dev.millrace.contract.v1.NewEntry;
import dev.millrace.contract.v1.WriteJournalRequest;
import dev.millrace.contract.v1.WriteJournalResponse;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The settled entries of a job in hand, which all its runs share, and the calls that add to them.
 */
final class Journal {
  private static final String HEADER = "millrace:journal";

  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration RESUME_TIMEOUT = Duration.ofMinutes(10);
  private static final Duration PARK_DELAY_MAX = Duration.ofHours(1);

  /** Most bytes of the entries in one request, unless it has only one. A gateway takes 4 MiB. */
  private static final int PART_BYTES_MAX = 1_000_000;

  /** An entry and its place in the order of the journal. */
  record Settled(int position, JournalEntry entry) {}

  /** Locks the journal and its runs. Who holds it does not lock the session. */
  final ReentrantLock lock = new ReentrantLock();

  final Condition changed = lock.newCondition();
  final Session session;
  final Held job;
  boolean isWriting;
  long parkDelayMs;

  private final Map<Entries.Id, Settled> settled = new HashMap<>();
  private String decodedToken;
  private int count;

  /** Null without a codec. */
  private final JobTexts texts;

  Journal(Session session, Held job, JobTexts texts) {
    this.texts = texts;
    this.session = session;
    this.job = job;
  }

  /** Whether the job has come with settled entries. */
  static boolean hasEntries(ActivatedJob wire, Json json) {
    return stateOf(wire, json).getSettledCount() > 0;
  }

  private static JournalState stateOf(ActivatedJob wire, Json json) {
    try {
      return JournalState.parseFrom(Base64.getDecoder().decode(Job.header(wire, json, HEADER)));
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException("expected a journal that can be read", e);
    }
  }

  /** Takes in the header of the latest delivery. */
  void refresh() {
    var wire = job.wire;
    if (wire.getJobLeaseToken().equals(decodedToken)) {
      return;
    }
    var state = stateOf(wire, session.client.json);
    addAll(state.getSettledList());
    if (texts != null && wire.getCustomHeaders().contains(HEADER)) {
      texts.continueJournal();
    }
    parkDelayMs = state.getParkDelayMs();
    decodedToken = wire.getJobLeaseToken();
  }

  void addAll(List<JournalEntry> entries) {
    for (var entry : entries) {
      var id = new Entries.Id(entry.getKind(), entry.getName(), entry.getOccurrence());
      if (!settled.containsKey(id)) {
        var known = new Settled(count, texts == null ? entry : texts.reveal(entry));
        count++;
        settled.put(id, known);
        // Two workers can write one step under two aliases. The first counts.
        var name = known.entry().getName();
        settled.putIfAbsent(new Entries.Id(id.kind(), name, id.occurrence()), known);
      }
    }
  }

  Settled get(Entries.Id id) {
    return settled.get(id);
  }

  int size() {
    return count;
  }

  /**
   * Writes until the broker answers. Returns null if the job is lost. It is called without the
   * lock.
   *
   * @throws MillraceException if the broker refuses the write
   */
  WriteJournalResponse write(WriteJournalRequest.Builder request) throws InterruptedException {
    var part = WriteJournalRequest.newBuilder().setKnown(request.getKnown());
    var size = 0;
    for (var entry : hidden(request.getEntriesList())) {
      if (size > 0 && size + entry.getSerializedSize() > PART_BYTES_MAX) {
        if (writePart(part) == null) {
          return null;
        }
        part.clearEntries();
        size = 0;
      }
      part.addEntries(entry);
      size += entry.getSerializedSize();
    }
    // Only the last part parks. Its answer has all that has settled beyond what is known.
    return writePart(part.setPark(request.getPark()));
  }

  private List<NewEntry> hidden(List<NewEntry> plain) {
    return texts == null ? plain : plain.stream().map(texts::hide).flatMap(List::stream).toList();
  }

  private WriteJournalResponse writePart(WriteJournalRequest.Builder request)
      throws InterruptedException {
    for (var failures = 1; job.lost == null; failures++) {
      var wire = job.wire;
      try {
        return noteParking(wire, send(request, wire));
      } catch (MillraceException e) {
        if (e.code() == ErrorCode.NOT_FOUND) {
          session.locked(() -> job.notFound(wire));
        } else if (isFinal(e)) {
          throw e;
        } else {
          Thread.sleep(Backoff.afterMs(failures, e.isUnsent()));
        }
      }
    }
    return null;
  }

  private WriteJournalResponse send(WriteJournalRequest.Builder request, ActivatedJob wire) {
    request.setJobKey(wire.getKey()).setLeaseToken(wire.getJobLeaseToken());
    return session.client.callOnce(
        JournalGrpc.getWriteJournalMethod(), request.build(), CALL_TIMEOUT);
  }

  private static boolean isFinal(MillraceException problem) {
    return problem.isTooLarge()
        || problem.code() == ErrorCode.CLOSED
        || problem.code().concernsOneCall() && problem.code() != ErrorCode.CANCELLED;
  }

  /** A job that has come again meanwhile has woken already. */
  private WriteJournalResponse noteParking(ActivatedJob wire, WriteJournalResponse answer) {
    if (!answer.getParked()) {
      return answer;
    }
    session.locked(
        () -> {
          job.isParked = wire.getJobLeaseToken().equals(job.wire.getJobLeaseToken());
        });
    return job.isParked ? answer : answer.toBuilder().setParked(false).setNextDueInMs(0).build();
  }

  /** Wakes a job whose handler has gone on after it was parked. */
  void resume(long idleMs) {
    var delayMs = (int) Math.min(2 * idleMs + 100, PARK_DELAY_MAX.toMillis());
    var request =
        WriteJournalRequest.newBuilder().setKnown(size()).setResumeWithParkDelayMs(delayMs);
    session
        .about(job, session.warn("worker-parked-early"))
        .addKeyValue("parkDelayMs", delayMs)
        .log("handler went on after its job was parked");
    session.threads.execute(
        () -> {
          if (!sendResume(request)) {
            session
                .about(job, session.error("worker-resume-failed"))
                .addKeyValue("parkDelayMs", delayMs)
                .log("parked job not resumed");
          }
        });
  }

  private boolean sendResume(WriteJournalRequest.Builder request) {
    var endsAt = System.nanoTime() + RESUME_TIMEOUT.toNanos();
    for (var failures = 1;
        System.nanoTime() - endsAt < 0 && !Thread.currentThread().isInterrupted();
        failures++) {
      try {
        send(request, job.wire);
        return true;
      } catch (MillraceException e) {
        if (isFinal(e)) {
          return e.code() == ErrorCode.NOT_FOUND;
        }
        new Stop().pause(Backoff.afterMs(failures, e.isUnsent()));
      }
    }
    return false;
  }
}
