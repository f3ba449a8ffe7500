package dev.millrace;

import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;

/**
 * A parser that changes no number, with any mapper. It refuses to cut a fraction for an integer
 * type, and offers a {@link BigDecimal} where no type is asked for and a double would round.
 *
 * <p>The features of Jackson for this would also refuse 19.0, and make a BigDecimal of 0.5.
 */
final class ExactNumbers extends JsonParserDelegate {
  ExactNumbers(JsonParser parser) {
    super(parser);
  }

  @Override
  public byte getByteValue() throws IOException {
    refuseFraction();
    return super.getByteValue();
  }

  @Override
  public short getShortValue() throws IOException {
    refuseFraction();
    return super.getShortValue();
  }

  @Override
  public int getValueAsInt() throws IOException {
    refuseFraction();
    return super.getValueAsInt();
  }

  @Override
  public long getValueAsLong() throws IOException {
    refuseFraction();
    return isRounded() ? exactLong() : super.getValueAsLong();
  }

  @Override
  public float getFloatValue() throws IOException {
    return (float) finite(super.getFloatValue());
  }

  @Override
  public double getDoubleValue() throws IOException {
    return finite(super.getDoubleValue());
  }

  private double finite(double value) throws IOException {
    if (Double.isInfinite(value) && !isNaN()) {
      throw new JsonParseException(this, getText() + " is too large for its type: use BigDecimal");
    }
    return value;
  }

  @Override
  public NumberType getNumberType() throws IOException {
    return isRounded() ? NumberType.BIG_DECIMAL : super.getNumberType();
  }

  @Override
  public NumberTypeFP getNumberTypeFP() throws IOException {
    return isRounded() ? NumberTypeFP.BIG_DECIMAL : super.getNumberTypeFP();
  }

  @Override
  public Number getNumberValue() throws IOException {
    return isRounded() ? decimal() : super.getNumberValue();
  }

  private long exactLong() throws IOException {
    try {
      return decimal().longValueExact();
    } catch (ArithmeticException e) {
      throw new JsonParseException(this, getText() + " is too large for a long", e);
    }
  }

  /** Throws if the present token is a number with a fraction. */
  void refuseFraction() throws IOException {
    if (hasToken(JsonToken.VALUE_NUMBER_FLOAT) && decimal().stripTrailingZeros().scale() > 0) {
      throw new JsonParseException(
          this, getText() + " has a fraction, which an integer type would lose: use BigDecimal");
    }
  }

  private boolean isRounded() throws IOException {
    return hasToken(JsonToken.VALUE_NUMBER_FLOAT) && isRounded(decimal());
  }

  /** Whether a double would change this number. */
  static boolean isRounded(BigDecimal exact) {
    var nearest = exact.doubleValue();
    return Double.isInfinite(nearest)
        || new BigDecimal(nearest, new MathContext(exact.stripTrailingZeros().precision()))
                    .compareTo(exact)
                != 0
            && BigDecimal.valueOf(nearest).compareTo(exact) != 0;
  }

  /** Reads the text, because the parser would remember a BigDecimal as the type of the number. */
  private BigDecimal decimal() throws IOException {
    try {
      return new BigDecimal(getText());
    } catch (NumberFormatException e) {
      throw new JsonParseException(this, getText() + " is out of the range of numbers", e);
    }
  }
}
