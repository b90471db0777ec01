/** Says that a reset asks for more than a buffer has kept. */

/** `oldestMs` is when the buffer stored its oldest record. Infinity if it has none. */
export function reachWarning(oldestMs: number): string {
  const reach = oldestMs === Infinity
    ? "has deleted its settled records"
    : `reaches back only to ${new Date(oldestMs).toISOString()}`;
  return `The buffer ${reach}, so earlier records do not come again. To keep more, raise "keep" and "max_bytes"`;
}
