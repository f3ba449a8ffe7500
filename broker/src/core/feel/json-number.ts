/**
 * Reads and writes the numbers of JSON without changing their value. A number that fits a double or a 64-bit integer is written as Zeebe
 * 8.6 writes it.
 */
import { type Decimal, formatDecimal, PRECISION_DIGITS, parseDecimal, powerOfTen } from './decimal.ts';
import { SCALE_MAX } from './limits.ts';
import { compareNumbers, type FeelNumber, isWhole, numberFromBigint, numberFromDouble, toBigint, toDouble } from './number.ts';

/** A double holds every decimal with so many digits, if its exponent is not extreme. */
const DOUBLE_DIGITS = 15;
/** Estimated length of a number that a double holds. */
const DOUBLE_LENGTH = 24;

/**
 * The original JSON text of each number that no double holds, so that it is written back unchanged. Arithmetic makes new objects, so a
 * number in this map was only passed on.
 */
const readTexts = new WeakMap<Decimal, string>();

/** Undefined for a number beyond {@link SCALE_MAX}. */
export function numberFromJson(text: string): FeelNumber | undefined {
  if (text.length > SCALE_MAX) return undefined;
  if (!/[.eE]/.test(text)) return text.length <= DOUBLE_DIGITS ? Number(text) + 0 : numberFromBigint(BigInt(text));
  const double = Number(text);
  const nearest = numberFromDouble(double);
  if ((text.length <= DOUBLE_DIGITS && !/[eE]/.test(text)) || String(double) === text) return nearest;
  const exact = parseDecimal(text);
  if (exact === undefined) return undefined;
  if (nearest !== undefined && compareNumbers(exact, nearest) === 0) return nearest;
  readTexts.set(exact, text);
  return exact;
}

/** Writes a number exactly. Only a result that arithmetic had to round, such as that of `1 / 3`, becomes the nearest double. */
export function numberToJson(n: FeelNumber): string {
  if (typeof n === 'number') return String(n);
  const text = readTexts.get(n);
  if (text !== undefined) return text;
  const whole = isWhole(n) ? toBigint(n) : undefined;
  if (whole !== undefined && (n.scale >= 0 || BigInt.asIntN(64, whole) === whole)) return String(whole);
  const double = toDouble(n);
  if (double === 0 || !Number.isFinite(double)) return formatDecimal(n);
  const isShort = hasDigitsUpTo(n, DOUBLE_DIGITS) && Math.abs(double) > 1e-300;
  const isRounded = !hasDigitsUpTo(n, PRECISION_DIGITS - 1) && hasDigitsUpTo(n, PRECISION_DIGITS);
  return isShort || isRounded || compareNumbers(n, numberFromDouble(double) ?? 0) === 0 ? doubleToJson(double) : formatDecimal(n);
}

/** The estimated length of {@link numberToJson}. */
export function numberLength(n: FeelNumber): number {
  return typeof n === 'number' || hasDigitsUpTo(n, PRECISION_DIGITS) ? DOUBLE_LENGTH : n.coefficient.toString(16).length * 1.25;
}

function hasDigitsUpTo({ coefficient }: Decimal, digits: number): boolean {
  return (coefficient < 0n ? -coefficient : coefficient) < powerOfTen(digits);
}

/**
 * The shortest digits of a double. Numbers from 0.001 to ten million are written without an
 * exponent, others with one: `1.0E-4`.
 */
function doubleToJson(n: number): string {
  const size = Math.abs(n);
  if (size >= 1e-3 && size < 1e7) return Number.isInteger(n) ? `${n}.0` : String(n);
  if (n === 0) return '0.0';
  const [mantissa = '0', exponent = '0'] = n.toExponential().split('e');
  return `${mantissa.includes('.') ? mantissa : `${mantissa}.0`}E${Number(exponent)}`;
}
