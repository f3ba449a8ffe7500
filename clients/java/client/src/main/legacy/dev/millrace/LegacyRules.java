package dev.millrace;

/** The only way into this folder: serves one call of a handler whose journal has no edition. */
final class LegacyRules {
  private final StartedThreads started = new StartedThreads();

  Object call(JobHandler handler, Job job) throws Exception {
    return started.watch(handler, job);
  }

  StepMachine machine(Journal journal, StepMachine.Handler handler) {
    return new Steps(new Replay(journal, handler, started));
  }
}
