package dev.millrace;

import tools.jackson.core.JsonGenerator;
import tools.jackson.core.util.JsonGeneratorDelegate;
import tools.jackson.databind.DatabindException;

/**
 * A generator for Jackson 3 that refuses NaN and the infinities, which JSON lacks and Jackson would
 * write as strings. {@link WholeValues} does that for Jackson 2.
 */
final class Jackson3Finite extends JsonGeneratorDelegate {
  Jackson3Finite(JsonGenerator generator) {
    super(generator, false);
  }

  @Override
  public JsonGenerator writeNumber(double value) {
    refuseUnlessFinite(value);
    return super.writeNumber(value);
  }

  @Override
  public JsonGenerator writeNumber(float value) {
    refuseUnlessFinite(value);
    return super.writeNumber(value);
  }

  @Override
  public JsonGenerator writeNumber(String text) {
    if (WholeValues.NOT_FINITE.contains(text)) {
      throw DatabindException.from(this, WholeValues.notFinite(text));
    }
    return super.writeNumber(text);
  }

  @Override
  public JsonGenerator writeArray(double[] values, int offset, int length) {
    for (var index = offset; index < offset + length; index++) {
      refuseUnlessFinite(values[index]);
    }
    return super.writeArray(values, offset, length);
  }

  private void refuseUnlessFinite(double value) {
    if (!Double.isFinite(value)) {
      throw DatabindException.from(this, WholeValues.notFinite(value));
    }
  }
}
