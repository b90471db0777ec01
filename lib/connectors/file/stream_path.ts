// Pure: no I/O, no clock, no randomness.
/** The paths of a `file` source that name a stream: an input that can be read only once, from start to end. */

export function isUrl(path: string): boolean {
  return /^https?:\/\//i.test(path);
}

export function isStandardInput(path: string): boolean {
  return ["-", "/dev/stdin", "/dev/fd/0"].includes(path);
}

/** The name in records and messages. The login and the query of a URL can be secrets. */
export function streamName(path: string): string {
  if (isStandardInput(path)) return "standard input";
  if (!isUrl(path)) return path;
  const url = URL.parse(path);
  return url ? url.origin + url.pathname : path.replace(/\/\/.*/s, "//…");
}
