package dev.millrace;

/** A thread of {@link Job#all} or {@link Job#race}. The journal locks it. */
final class Branch {
  /** The branch of the present thread. */
  static final ThreadLocal<Branch> CURRENT = new ThreadLocal<>();

  /** Null if another thread has made it. */
  final Branch parent;

  /** It is a branch of a race, or was made inside one. */
  final boolean isInRace;

  /** It runs code of the handler, outside of a step. */
  boolean isBusy = true;

  /** Another branch has decided the outcome. */
  volatile boolean isDropped;

  Branch(Branch parent, boolean isRace) {
    this.parent = parent;
    this.isInRace = isRace || parent != null && parent.isInRace;
  }

  static boolean isLive(Branch branch) {
    return branch == null || !branch.isDropped && isLive(branch.parent);
  }

  static void setBusy(Branch branch, boolean isBusy) {
    if (branch != null) {
      branch.isBusy = isBusy;
    }
  }

  /** Whether a branch is this one, or was made inside it. */
  boolean contains(Branch other) {
    return other != null && (equals(other) || contains(other.parent));
  }
}
