package dev.millrace;

import java.math.BigDecimal;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.util.JsonParserDelegate;

/**
 * A parser for Jackson 3 that rounds no number silently. It refuses to cut a fraction for an
 * integer type, and offers a {@link BigDecimal} where no type is asked for and a double would
 * round. This repeats {@link ExactNumbers}, because Jackson 3 shares no parser type with Jackson 2.
 */
final class Jackson3Numbers extends JsonParserDelegate {
  Jackson3Numbers(JsonParser parser) {
    super(parser);
  }

  @Override
  public byte getByteValue() {
    refuseFraction();
    return super.getByteValue();
  }

  @Override
  public short getShortValue() {
    refuseFraction();
    return super.getShortValue();
  }

  @Override
  public int getValueAsInt() {
    refuseFraction();
    return super.getValueAsInt();
  }

  @Override
  public long getValueAsLong() {
    refuseFraction();
    return isRounded() ? exactLong() : super.getValueAsLong();
  }

  @Override
  public float getFloatValue() {
    return (float) finite(super.getFloatValue());
  }

  @Override
  public double getDoubleValue() {
    return finite(super.getDoubleValue());
  }

  private double finite(double value) {
    if (Double.isInfinite(value) && !isNaN()) {
      throw new StreamReadException(
          this, getString() + " is too large for its type: use BigDecimal");
    }
    return value;
  }

  @Override
  public NumberType getNumberType() {
    return isRounded() ? NumberType.BIG_DECIMAL : super.getNumberType();
  }

  @Override
  public NumberTypeFP getNumberTypeFP() {
    return isRounded() ? NumberTypeFP.BIG_DECIMAL : super.getNumberTypeFP();
  }

  @Override
  public Number getNumberValue() {
    return isRounded() ? decimal() : super.getNumberValue();
  }

  private long exactLong() {
    try {
      return decimal().longValueExact();
    } catch (ArithmeticException e) {
      throw new StreamReadException(this, getString() + " is too large for a long", e);
    }
  }

  /** Throws if the present token is a number with a fraction. */
  void refuseFraction() {
    if (hasToken(JsonToken.VALUE_NUMBER_FLOAT) && decimal().stripTrailingZeros().scale() > 0) {
      throw new StreamReadException(
          this, getString() + " has a fraction, which an integer type would lose: use BigDecimal");
    }
  }

  private boolean isRounded() {
    return hasToken(JsonToken.VALUE_NUMBER_FLOAT) && ExactNumbers.isRounded(decimal());
  }

  /** Reads the text, because the parser would remember a BigDecimal as the type of the number. */
  private BigDecimal decimal() {
    try {
      return new BigDecimal(getString());
    } catch (NumberFormatException e) {
      throw new StreamReadException(this, getString() + " is out of the range of numbers", e);
    }
  }
}
