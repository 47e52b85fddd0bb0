/**
 * Returns the shortest form of a double, like Go's strconv.FormatFloat with 'g': with an exponent from a million on.
 */
export function numberText(value: number): string {
  if (!Number.isFinite(value)) return Number.isNaN(value) ? 'NaN' : value > 0 ? '+Inf' : '-Inf';
  if (Object.is(value, -0)) return '-0';
  const exponential = value.toExponential();
  const exponent = Number(exponential.slice(exponential.indexOf('e') + 1));
  if (value === 0 || (exponent >= -4 && exponent < 6)) return String(value);
  return exponential.replace(/e([+-])(\d)$/, 'e$10$2');
}
