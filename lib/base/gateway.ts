// Pure: no I/O, no clock, no randomness.
/** Tells whether a gateway has given up on a request that the server behind it may still apply. */

/** 520 and 524 are the 502 and 504 of Cloudflare. */
const gaveUp: ReadonlySet<unknown> = new Set([502, 504, 520, 524]);

/** A 503 is a refusal, but Envoy, Varnish and others also send it after a cut or a timeout. Only its text shows that. */
export function isGivenUp(status: unknown, text: () => string): boolean {
  return gaveUp.has(status) || status === 503 && blamesUpstream(text());
}

export function blamesUpstream(text: string): boolean {
  return /upstream|backend (fetch|read)|first byte|gateway/i.test(text) &&
    !isUnsent(text);
}

/** True if the gateway says that it has reached no server. */
export function isUnsent(text: string): boolean {
  return /no healthy|connection (failure|refused)|reason: overflow/i.test(text);
}
