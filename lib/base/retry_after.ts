/** Reads the header `Retry-After` of an HTTP answer. */

/** Longest pause that an HTTP server can ask for. A longer one is cut. */
export const retryAfterMsMax = 10 * 60_000;

/** The pause that `Retry-After` asks for, as seconds or as a date. 0 if there is none. */
export function retryAfterMs(value: string | null, nowMs: number): number {
  if (value === null) return 0;
  const ms = /^[\d.]+$/.test(value)
    ? Number(value) * 1_000
    : Date.parse(value) - nowMs;
  return ms > 0 ? Math.min(ms, retryAfterMsMax) : 0;
}
