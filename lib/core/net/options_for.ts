/** Selects the connection options for an address, which can be encrypted or not. */
import type { ConnectOptions } from "./channel_options.ts";

/** Returns `options` without those for TLS unless `url` begins with `https://`. */
export function optionsFor(
  url: string,
  options: ConnectOptions,
): ConnectOptions {
  if (url.startsWith("https:")) return options;
  const { tls: _tls, ...rest } = options;
  return rest;
}
