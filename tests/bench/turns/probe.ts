/** For `deno run --preload`: logs each long turn of the main thread, and each saved or restored snapshot. It needs Linux. */
import { isMainThread } from "node:worker_threads";

/** The times are those of `Date.now()`. */
export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
  readonly cpuMs?: number;
}

export type SpanKind = "Turn" | "Snapshot" | "Restore";

function report(kind: SpanKind, span: Span): void {
  const line = `${kind} ${JSON.stringify(span)}\n`;
  Deno.stderr.writeSync(new TextEncoder().encode(line));
}

/** `process.threadCpuUsage()` counts only in steps of 10 ms. */
function threadCpuMs(): number {
  return parseInt(Deno.readTextFileSync("/proc/thread-self/schedstat")) / 1e6;
}

if (isMainThread) {
  const { KvStore } = await import(
    "../../../lib/core/cluster/store/kv_store.ts"
  );
  const { saveSnapshot } = KvStore.prototype;
  KvStore.prototype.saveSnapshot = function (...args) {
    const fromMs = Date.now();
    return saveSnapshot.apply(this, args)
      .finally(() => report("Snapshot", { fromMs, toMs: Date.now() }));
  };
  const { Replicated } = await import(
    "../../../lib/core/cluster/consensus/replicated.ts"
  );
  const { restoring } = Replicated.prototype;
  Replicated.prototype.restoring = async function (pieces) {
    const fromMs = Date.now(), finish = await restoring.call(this, pieces);
    return () => {
      finish();
      report("Restore", { fromMs, toMs: Date.now() });
    };
  };
  let fromMs = Date.now(), usedMs = threadCpuMs();
  Deno.unrefTimer(setInterval(() => {
    const toMs = Date.now(), cpuMs = threadCpuMs() - usedMs;
    if (toMs - fromMs >= 5) report("Turn", { fromMs, toMs, cpuMs });
    fromMs = toMs;
    usedMs += cpuMs;
  }, 1));
}
