// Code generated from proto/bounds.json. DO NOT EDIT.
package dev.millrace;

final class Bounds {
  static final int JOB_TYPE_LENGTH_MAX = 128;
  static final int ID_LENGTH_MAX = 256;
  static final int SEQUENCE_LENGTH_MAX = 200;
  static final int QUEUE_LENGTH_MAX = 100;
  static final int TAG_LENGTH_MAX = 100;
  static final int TAGS_MAX = 10;
  static final long TIME_MS_MAX = 253402300799999L;
  static final int OUTPUT_NAME_LENGTH_MAX = 100;
  static final int OUTPUT_BYTES_MAX = 65536;
  static final int OUTPUTS_PER_CALL_MAX = 1000;
  static final int OUTPUT_REPETITION_MAX = 10000;

  private Bounds() {}
}
