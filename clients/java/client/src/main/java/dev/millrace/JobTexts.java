package dev.millrace;

import dev.millrace.contract.v1.JournalEntry;
import dev.millrace.contract.v1.NewEntry;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/** Seals the messages of one job and the names of its steps, where that is needed. */
final class JobTexts {
  static final String ENVELOPE_HEAD = "{\"" + Envelope.MEMBER + "\":";

  /** An earlier codec refuses this version. */
  private static final String ALIAS_HEAD = "[" + ENVELOPE_HEAD + "{\"v\":2}},";

  /** Leaves room for the random part of an alias. */
  private static final int SHOWN_LENGTH_MAX = 200;

  private final Subjects subjects;
  private final Map<String, String> aliases = new ConcurrentHashMap<>();
  private final Map<String, String> names = new ConcurrentHashMap<>();

  /** Null unless the codec seals texts, and the job has a subject. */
  private volatile SealedTexts sealed;

  JobTexts(Subjects subjects) {
    this.subjects = subjects;
  }

  /** Called before the handler. It may ask the key store. */
  void prepare() {
    var subject = subjects.codec.sealsTexts ? subjects.ofSteps() : null;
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

  /** The entry as the broker gets it. */
  NewEntry hide(NewEntry entry) {
    // An earlier worker would not find an alias, and run the step again. So it takes the option.
    if (entry.hasStep() && subjects.codec.sealsTexts) {
      return hideStep(entry.toBuilder()).build();
    }
    warnIfPlain(entry.getStep().getFailure().getMessage());
    var name = entry.getName();
    if (entry.hasSleep() && aliases.containsKey(name)) {
      return entry.toBuilder().setName(aliases.get(name)).build();
    }
    var key = entry.getWait().getCorrelationKey();
    if (subjects.secrets.areIn(name) || subjects.secrets.areIn(key)) {
      CodecWarning.PLAIN_NAME.logOnce();
    }
    return entry;
  }

  private NewEntry.Builder hideStep(NewEntry.Builder entry) {
    var step = entry.getStepBuilder();
    if (step.hasFailure()) {
      var failure = step.getFailureBuilder();
      failure.setMessage(seal(failure.getMessage(), SealedTexts.MESSAGE_BYTES_MAX));
    }
    var name = entry.getName();
    if (!subjects.secrets.areIn(name)) {
      return entry;
    }
    CodecWarning.SEALED_NAME.logOnce();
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

  /** The entry as its handler knows it. Entries come in the order of the journal. */
  JournalEntry reveal(JournalEntry written) {
    var entry = written.toBuilder();
    if (written.getValue().startsWith(ALIAS_HEAD)) {
      var parts = (List<?>) Tree.of(written.getValue());
      var name = SealedTexts.open(subjects.codec, parts.get(1));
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
