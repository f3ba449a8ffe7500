package dev.millrace;

/** A thread of {@link Job#all} or {@link Job#race}. The journal locks it. */
final class Branch {
  /** The branch of the present thread. */
  static final ThreadLocal<Branch> CURRENT = new ThreadLocal<>();

  /** Null if another thread has made it. */
  final Branch parent;

  /** Comes before the names of its uses. */
  final String prefix;

  /** It runs code of the handler, outside of a step. */
  boolean isBusy = true;

  /** Another branch has decided the outcome. */
  boolean isDropped;

  Branch(Branch parent, String prefix) {
    this.parent = parent;
    this.prefix = prefix;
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
