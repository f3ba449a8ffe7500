package dev.millrace;

import dev.millrace.contract.v1.JournalEntry;
import dev.millrace.contract.v1.NewEntry;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Keeps one job's secrets out of its messages and out of the names in its journal, the broker's
 * record of its durable steps, sleeps, waits and calls. To "seal" is to encrypt with the key of the
 * job's subject, such as a customer. An envelope is the JSON object that holds a sealed value.
 *
 * <p>A step whose name contains a secret is written under an alias, and its value carries the real
 * name, sealed. With the option {@code sealTexts}, messages are sealed too, and every name in a new
 * journal gets an alias. A sleep, wait or call has no value that could carry its name, so an extra
 * "holder" step precedes it. See "Names of steps" in docs/reference/codec-format.md.
 */
final class JobTexts {
  static final String ENVELOPE_HEAD = "{\"" + Envelope.MEMBER + "\":";

  /**
   * Begins the value of a step with an alias. A codec that predates aliases refuses version 2.
   * Otherwise it would not find the step under its name, and would run it again.
   */
  private static final String ALIAS_HEAD = "[" + ENVELOPE_HEAD + "{\"v\":2}},";

  /** The longest redacted name that an alias shows. It leaves room for the random suffix. */
  private static final int SHOWN_LENGTH_MAX = 200;

  /** Begins the aliases of a journal in which all names are sealed. */
  private static final String DIGEST_HEAD = Secrets.MARK + ":";

  /** The occurrence (repeat count) of a holder step. It is too high to collide with a real step. */
  private static final int HOLDER_OCCURRENCE = 1_000_000;

  private final Subjects subjects;
  private final AtomicBoolean hasJournal = new AtomicBoolean();
  private final Map<String, String> aliases = new ConcurrentHashMap<>();
  private final Map<String, String> names = new ConcurrentHashMap<>();

  /** Null unless the codec seals texts, and the job has a subject. */
  private volatile SealedTexts sealed;

  /**
   * Whether every name gets an alias. An existing journal decides this, not the option: a worker
   * cannot see pending sleeps, waits and calls, and would start them again under a changed name.
   */
  private volatile boolean sealsAll;

  JobTexts(Subjects subjects) {
    this.subjects = subjects;
  }

  /** Whether {@link #prepare} may ask the key store. */
  boolean asksBeforeHandler() {
    return subjects.codec.sealsTexts;
  }

  void prepare() {
    var subject = subjects.ofSteps();
    if (subject != null) {
      sealed = new SealedTexts(subjects.codec, subject);
    }
  }

  String seal(String text, int bytesMax) {
    warnIfPlain(text);
    return sealed == null || text.isEmpty() ? text : sealed.seal(text, bytesMax);
  }

  private void warnIfPlain(String text) {
    if (!subjects.codec.sealsTexts && !text.isEmpty() && !subjects.secrets.isEmpty()) {
      CodecWarning.PLAIN_TEXT.logOnce();
    }
  }

  /** Records that the job has arrived with a journal, whose way of naming must continue. */
  void continueJournal() {
    hasJournal.set(true);
  }

  /** Whether {@link #hide} may need the key store for this step. */
  boolean asksStore(NewEntry step) {
    var name = step.getName();
    return asksBeforeHandler()
        || sealsAll
        || aliases.containsKey(name)
        || subjects.secrets.areIn(name);
  }

  /** Returns the entry as the broker gets it, preceded by a holder step if it needs one. */
  List<NewEntry> hide(NewEntry plain) {
    if (!hasJournal.getAndSet(true) && sealed != null) {
      sealsAll = true;
    }
    // The broker knows these entries by their names.
    if (plain.hasUndo() || plain.hasRestart()) {
      return List.of(plain);
    }
    var entry = withCheckedKeys(plain.toBuilder());
    var name = entry.getName();
    var subject = sealsAll ? subjects.ofSteps() : null;
    if (subject != null && !aliases.containsKey(name)) {
      var digest = new Contents(subjects.codec).nameDigest(name, subject);
      aliases.putIfAbsent(name, DIGEST_HEAD + digest);
    }
    return entry.hasStep() ? List.of(hideStep(entry).build()) : hideOpen(entry);
  }

  private NewEntry.Builder withCheckedKeys(NewEntry.Builder entry) {
    if (entry.hasWait() && entry.getWait().getMessageName().isEmpty()) {
      entry.getWaitBuilder().setMessageName(entry.getName());
    }
    subjects.secrets.keys.check(
        true,
        entry.getWait().getMessageName(),
        entry.getWait().getCorrelationKey(),
        String.join(",", entry.getReceive().getNamesList()),
        entry.getStep().getFailure().getCode());
    return entry;
  }

  private List<NewEntry> hideOpen(NewEntry.Builder entry) {
    var name = entry.getName();
    // The sleep between two tries has the alias of its step.
    var alias = sealsAll || entry.hasSleep() ? aliases.get(name) : null;
    if (alias == null) {
      subjects.secrets.keys.check(false, name);
      return List.of(entry.build());
    }
    var hidden = entry.setName(alias).build();
    if (!sealsAll || names.containsKey(alias)) {
      return List.of(hidden);
    }
    var holder = NewEntry.newBuilder().setName(name).setOccurrence(HOLDER_OCCURRENCE);
    if (entry.hasBeganAfter()) {
      holder.setBeganAfter(entry.getBeganAfter());
    }
    return List.of(hideStep(holder).build(), hidden);
  }

  private NewEntry.Builder hideStep(NewEntry.Builder entry) {
    var step = entry.getStepBuilder();
    if (step.hasFailure()) {
      var failure = step.getFailureBuilder();
      failure.setMessage(seal(failure.getMessage(), SealedTexts.MESSAGE_BYTES_MAX));
    }
    var name = entry.getName();
    if (!subjects.secrets.areIn(name) && !aliases.containsKey(name)) {
      subjects.secrets.keys.check(false, name);
      return entry;
    }
    var value = step.getValue();
    var texts = new SealedTexts(subjects.codec, subjectOf(value));
    var envelope = texts.seal(name, SealedTexts.MESSAGE_BYTES_MAX);
    step.setValue(ALIAS_HEAD + envelope + (value.isEmpty() ? "" : ",") + value + "]");
    return entry.setName(aliases.computeIfAbsent(name, this::newAlias));
  }

  private String subjectOf(String result) {
    var isEnvelope = result.startsWith(ENVELOPE_HEAD);
    var seal = isEnvelope ? Envelope.of((Map<?, ?>) Tree.of(result)).seal() : null;
    return seal == null ? subjects.ofSteps() : seal.subject();
  }

  private String newAlias(String name) {
    var shown = subjects.secrets.redact(name);
    return (shown.length() > SHOWN_LENGTH_MAX ? Secrets.MARK : shown) + "#" + UUID.randomUUID();
  }

  /**
   * Restores the real name and value of an entry. Call it in journal order, because a sleep, wait
   * or call gets its name from an earlier step.
   */
  JournalEntry reveal(JournalEntry written) {
    var entry = written.toBuilder();
    if (written.getValue().startsWith(ALIAS_HEAD)) {
      var parts = (List<?>) Tree.of(written.getValue());
      var name = SealedTexts.open(subjects.codec, parts.get(1));
      if (written.getName().startsWith(DIGEST_HEAD)) {
        sealsAll = true;
      }
      names.put(written.getName(), name);
      aliases.putIfAbsent(name, written.getName());
      entry.setValue(parts.size() > 2 ? Tree.text(parts.get(2)) : "");
    }
    var message = written.getFailure().getMessage();
    if (subjects.codec.sealsTexts && message.startsWith(ENVELOPE_HEAD)) {
      entry.getFailureBuilder().setMessage(SealedTexts.open(subjects.codec, Tree.of(message)));
    }
    return entry.setName(names.getOrDefault(written.getName(), written.getName())).build();
  }
}
