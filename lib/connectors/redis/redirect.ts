// Pure: no I/O, no clock, no randomness.
/** Reads the addresses in the answers of a Redis Cluster, such as an error that names another node. */

export interface Redirect {
  /** `moved` holds for all later commands, and `ask` for this one. */
  readonly kind: "moved" | "ask";
  readonly address: string;
}

/** `from` is the `host:port` of the node that has answered with `words`. */
export function redirectOf(words: string, from: string): Redirect | undefined {
  const [, kind, host, port] = /^(MOVED|ASK) \d+ (\S*):(\d+)$/.exec(words) ??
    [];
  return kind === undefined ? undefined : {
    kind: kind === "ASK" ? "ask" : "moved",
    address: addressOf(host, Number(port), from),
  };
}

/** Redis writes IPv6 without brackets. It names no host if the host is that of the answering node. */
export function addressOf(
  host: string | null | undefined,
  port: number,
  from: string,
): string {
  if (!host) return from.replace(/\d+$/, `${port}`);
  return /^[^[]*:/.test(host) ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Each node in an answer to CLUSTER NODES, by its IP address and by its name if it has one. */
export function nodeAddresses(lines: string, from: string): string[] {
  return [...lines.matchAll(/^\S+ (\S*):(\d+)@\d+(?:,([^\s,]+))?/gm)]
    .flatMap(([, ip, port, name]) =>
      (name ? [ip, name] : [ip]).map((host) =>
        addressOf(host, Number(port), from)
      )
    );
}
