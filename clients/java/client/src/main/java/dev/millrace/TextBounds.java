// Code generated from proto/text-bounds.json. DO NOT EDIT.
package dev.millrace;

final class TextBounds {
  static final int SEQUENCE_LENGTH_MAX = 200;
  static final int QUEUE_LENGTH_MAX = 100;
  static final int TAG_LENGTH_MAX = 100;
  static final int TAGS_MAX = 10;

  private TextBounds() {}
}
