/**
 * Only `request.signal` shows that a sender has left. Deno prints a notice for programmers at its first
 * use, and only a flag of the whole process turns that off. So the connector's thread drops the notice.
 */
const noticeStart = "Deno.serve: request.signal aborts on successful responses";
let isFiltering = false;

/** As `KeyedRequest.onLeft`. */
export function onSenderLeft(request: Request): (left: () => void) => void {
  return (left) => {
    const signal = abortSignalOf(request);
    if (signal.aborted) left();
    else signal.addEventListener("abort", left);
  };
}

/** Aborts when the sender leaves, and also after the answer. */
function abortSignalOf(request: Request): AbortSignal {
  if (!isFiltering) {
    isFiltering = true;
    const { warn } = console;
    // deno-lint-ignore no-console
    console.warn = (first, ...others) => {
      if (typeof first === "string" && first.startsWith(noticeStart)) return;
      warn(first, ...others);
    };
  }
  return request.signal;
}
