/**
 * The URL from which a thread of `node:worker_threads` starts to run `entry`. Such a thread cannot start from a remote
 * URL, but it can import one. The import is computed: `deno test` would check the types of a literal one for seconds,
 * while the first call waits.
 */
export function threadUrl(entry: URL): URL {
  const program = `await import(String(${JSON.stringify(entry)}));`;
  return new URL(`data:text/javascript,${encodeURIComponent(program)}`);
}
